// `shardlet test --errors` finds the example's bug, and the hook tells a returned promise from a dropped one.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { returnsResult } from '../../../../deploy/cli/test/hooks/returns.cjs';
import { root } from '../../../support/environment.mjs';
import { read, write } from '../../../support/program.mjs';
import { search } from './suite.mjs';

const example = name => fs.readFileSync(`${root}/deploy/examples/unhandled-error/${name}`, 'utf8');

test('the example fails at the line that drops the promise, and passes with its fix', async () => {
  for (const name of ['counter.js', 'counter.test.js', 'package.json']) write(name, example(name));
  const command = [process.execPath, 'counter.test.js'], { stdout, stderr, findings } = await search(1, [], command);
  assert.deepEqual(findings, ['counter.js:7 rejection']);
  assert.match(stderr, /run 1, without errors: 1 operation\.[^]*run 2: counter\.js:7 neither/);
  assert.match(stdout, /counter\.js:7 neither awaits nor catches this promise:\n +countView\(db, page\);\n +The failed operation was updateOne on site\.views, at counter\.js:3/);
  write('counter.js', read('counter.js').replace('  countView(db, page);', /^ {2}countView.*/m.exec(fs.readFileSync(`${root}/deploy/examples/unhandled-error/README.md`, 'utf8'))[0]));
  assert.match((await search(0, [], command)).stdout, /No unhandled error was found\.\nTried 1 of 1 operation in/);
});

test('a call is returned only if its statement passes the result on', () => {
  // The sign @ stands for the position that V8 reports.
  const judge = code => returnsResult(code.replace('@', ''), code.indexOf('@'));
  for (const code of ['return a.b(c, "(").@d()', 'x => @f(x)', 'return (\n  a ? b : @f()\n);', 'return (0, m.f)@(a)', 'return a\n  // no;\n  .@then(b)',
    'const p = @f();\ng();\nreturn p;', 'return g(`${{ a: `}` }.a};`, /[)/;]/).@then(h)', 'if (a) return await b, c; else return new @Promise(f)', 'return this.p ??= @f()',
    'const p = @f();\nreturn callback ? undefined : p;', 'const p = @f();\nreturn waits ? p : null;', 'return Promise.resolve(@f());'])
    assert.equal(judge(code), true, code);
  for (const code of ['x => { @f(x) }', 'x => void @f(x)', 'if (a) return; @f()', 'if (a) return b\n@f()', 'if (a) { return b } @f()', 'return g(@f())',
    '// return\n@f()', '"return"; @f()', 'const p = @f();\nreturn p.id;', 'const p = @f();\nreturn p ? 1 : 0;',
    'const g = () => 1\nthis.@f()', 'return [@f()]', 'a(); Promise.resolve(@f());'])
    assert.equal(judge(code), false, code);
});
