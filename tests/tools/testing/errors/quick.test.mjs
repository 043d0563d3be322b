// The hook of `shardlet test --errors` tells a returned promise from a dropped one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { returnsResult } from '../../../../deploy/cli/test/hooks/returns.cjs';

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
