// Checks that every relative link in the Markdown files leads to a file, and to a heading if it names one.
// Checks the same for the pages that messages, help texts and comments name.
// Also checks that the architecture guide lists every safety rule, and that its functions and paths exist.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

const root = path.resolve(import.meta.dirname, '../../..');
const prose = file => fs.readFileSync(file, 'utf8').replace(/^```[^]*?^```/gm, '');
const anchorOf = title => title.toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-');
const anchors = file => [...prose(file).matchAll(/^#+ (.*)$/gm)].map(([, title]) => anchorOf(title));
const resolves = (file, anchor) => fs.existsSync(file) && (!anchor || anchors(file).includes(anchor));
const gitLines = (...words) => execFileSync('git', words, { cwd: root, encoding: 'utf8' }).trim().split('\n');

let passed = 0, failed = 0;
function check(ok, failure) {
  if (ok) {
    passed++;
  } else {
    failed++;
    console.log(`NOT OK  ${failure}`);
  }
}

for (const name of gitLines('ls-files', '*.md')) {
  const page = path.join(root, name);
  for (const [, link] of prose(page).replace(/`[^`\n]*`/g, '').matchAll(/(?:\]\(|\b(?:src|href)=")([^)"\s]+)[)"]/g)) {
    if (/^[a-z]+:/.test(link)) continue;
    const [file, anchor] = link.split('#'), target = file ? path.resolve(path.dirname(page), file) : page;
    check(resolves(target, anchor), `${name}: ${link}`);
  }
}

// Matches the path of a page. A section is named by an anchor, or by its quoted title and "in" or "of" before the path.
const MENTION = /(?:["']([A-Z][^"'\n]*)["'] (?:in|of) )?(?<![\w./$}*-])([\w./-]*\w\.md)\b(?:#([\w-]+))?/g;

// Returns the text that can name pages, with the lines of each comment and each string joined.
function mentioningText(name) {
  const text = fs.readFileSync(path.join(root, name), 'utf8');
  // Links are checked above. Other names without a folder are examples, such as the file of a report.
  if (name.endsWith('.md')) return text.match(/(?<![\w./])deploy\/docs\/\S+/g)?.join('\n') ?? '';
  // The code of tests also names the reports that they write.
  const lines = text.split('\n').filter(line => !name.startsWith('tests/') || /^\s*(\/\/|\/?\*|#)|docs\/|README/.test(line));
  return lines.join('\n').replace(/\n\s*(\/\/|#|\*) /g, ' ').replace(/"\n\s*"|' \+\n\s*'/g, '').replaceAll('\\"', '"').replaceAll('\\n', ' ');
}

for (const name of gitLines('grep', '-IlE', '[.]md($|[^a-z0-9])')) {
  for (const [mention, title, file, anchor] of mentioningText(name).matchAll(MENTION)) {
    // Every folder can have a README, so the root and the manual must not stand in for a missing one.
    const folders = file.startsWith('README') ? [path.dirname(name)] : [path.dirname(name), '.', 'deploy', 'deploy/docs'];
    check(folders.some(folder => resolves(path.join(root, folder, file), title ? anchorOf(title) : anchor)), `${name}: ${mention}`);
  }
}

const GUIDE = 'common/ARCHITECTURE.md', guide = prose(path.join(root, GUIDE));
// Returns the cells of the table rows in a section of the guide whose first cell matches the pattern.
const rowsOf = (title, pattern) => (guide.split(/^## /m).find(section => section.startsWith(`${title}\n`)) ?? '').split('\n')
  .map(line => line.split('|').slice(1, -1).map(cell => cell.trim())).filter(([first]) => pattern.test(first));

// Checks that each linked file defines or declares each named function. Only such lines start in the first column.
function checkFunctions(row, text) {
  const names = [...text.matchAll(/`(\w+)\(\)`/g)], links = [...text.matchAll(/\]\(([^)]+)\)/g)];
  check(names.length && links.length, `${GUIDE}: ${row} must name a function and its file`);
  for (const [, link] of links) {
    const file = path.resolve(root, 'common', link), source = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '';
    for (const [, name] of names) check(new RegExp(`^(\\[\\[nodiscard]]\\s)?(\\w[\\w *]*[ *])?${name}\\(`, 'm').test(source), `${GUIDE}: ${row} names ${name}(), which ${link} lacks`);
  }
}

const stated = execFileSync('git', ['grep', '-hoE', '^// [A-Z][0-9]+\\. ', '--', '*.h'], { cwd: root, encoding: 'utf8' }).match(/[A-Z]\d+/g);
const rules = rowsOf('Safety rules', /^[A-Z]\d+$/), steps = rowsOf('Reading order', /^\d+$/);
for (const rule of stated) check(rules.some(([listed]) => listed === rule), `${GUIDE}: the table of safety rules omits ${rule}`);
for (const [rule, , enforcers] of rules) {
  check(stated.includes(rule), `${GUIDE}: no header states the rule ${rule}`);
  for (const group of enforcers.split(';')) checkFunctions(rule, group);
}
check(steps.length, `${GUIDE}: the reading order has no rows`);
for (const [number, files, start] of steps) checkFunctions(`row ${number} of the reading order`, `${files} ${start}`);

const defined = new Set(gitLines('grep', '-hoP', '^\\S[^(]*?\\b\\K\\w+(?=\\()', '--', '*.c', '*.h'));
for (const [, name] of guide.matchAll(/`(\w+)\(\)`/g)) check(defined.has(name), `${GUIDE}: no file defines ${name}()`);
for (const [, file] of guide.matchAll(/`((?:common|configsvr|deploy|mongos|proto|shardd|tests)\/[\w./-]+)`/g))
  check(resolves(path.join(root, file)), `${GUIDE}: ${file} does not exist`);

console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed || !passed ? 1 : 0;
