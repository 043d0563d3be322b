// Checks that every relative link in the Markdown files leads to a file, and to a heading if it names one.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

const root = path.resolve(import.meta.dirname, '../..');
const prose = file => fs.readFileSync(file, 'utf8').replace(/^```[^]*?^```/gm, '');
const anchors = file => [...prose(file).matchAll(/^#+ (.*)$/gm)].map(([, title]) => title.toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-'));

let passed = 0, failed = 0;
for (const name of execFileSync('git', ['ls-files', '*.md'], { cwd: root, encoding: 'utf8' }).trim().split('\n')) {
  const page = path.join(root, name);
  for (const [, link] of prose(page).replace(/`[^`\n]*`/g, '').matchAll(/\]\(([^)\s]+)\)/g)) {
    if (/^[a-z]+:/.test(link)) continue;
    const [file, anchor] = link.split('#'), target = file ? path.resolve(path.dirname(page), file) : page;
    if (fs.existsSync(target) && (!anchor || anchors(target).includes(anchor))) {
      passed++;
    } else {
      failed++;
      console.log(`NOT OK  ${name}: ${link}`);
    }
  }
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed || !passed ? 1 : 0;
