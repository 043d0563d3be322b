// Reads the ```console blocks of the manual's experiments.
//
// A line that begins with "$ " runs in bash, and a line that begins with "> " runs in mongosh. In the expected output,
// "..." matches any text, and times, member numbers and file numbers match any value. A command that changes nothing is
// repeated for a while until its output matches.
//
// A mongosh line that ends with "{" continues until the line "  }". If a mongosh line shows no output, it runs in the
// same process as the next mongosh line of its block. Its reply is then ignored, but an error fails the test.

const quote = text => `'${text.replaceAll("'", "'\\''")}'`;

/** Splits a console block into lines, but keeps the lines for one mongosh process together. */
function splitBlock(text) {
  const lines = [];
  for (const [line] of text.matchAll(/^> .*\{\n[^]*?\n {2}\}$|^.*$/gm)) {
    if (line.startsWith('> ') && lines.at(-1)?.startsWith('> ')) lines.push(`${lines.pop()};\n${line.slice(2)}`);
    else lines.push(line);
  }
  return lines;
}

/** Returns the steps of a page as [{ command, shown }]. */
export function extract(page) {
  const steps = [];
  for (const [, text] of page.matchAll(/^```console\n([^]*?)\n```$/gm)) {
    for (const line of splitBlock(text)) {
      if (line.startsWith('$ ')) steps.push({ command: line.slice(2), shown: [] });
      else if (line.startsWith('> ')) steps.push({ command: `mongosh --quiet mongodb://127.0.0.1:27017/shop --eval ${quote(line.slice(2))}`, shown: [] });
      else steps.at(-1).shown.push(line);
    }
  }
  return steps;
}

const varying = [
  [/\\\.\\\.\\\./g, '[^]*'],
  [/\d+\\\.\d(?= s\b)/g, '[\\d.]+'],
  [/ +\d+\\\.sqlite */g, ' +\\d+\\.sqlite *'],
  [/\b(cfg|sh1|sh2)-\d\b/g, '$1-\\d'],
];
export function pattern(shown) {
  let text = shown.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
  for (const [what, by] of varying) text = text.replace(what, by);
  return new RegExp(`^${text}$`);
}

export const changesNothing = command => /^(mongosh|sqlite3 -readonly) /.test(command)
  && !/insert|update|shardCollection|createIndex|replSetReconfig|rs\.(remove|reconfig)|&$/.test(command);
