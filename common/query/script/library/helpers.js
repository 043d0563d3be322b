// The functions that MongoDB gives to scripts.
(function (internal) {
  'use strict';

  function isObject(x) { return typeof x === 'object'; }

  function tojson(x, indent, oneLine) {
    if (typeof x === 'string') return JSON.stringify(x);
    if (x && typeof x.tojson === 'function') return x.tojson();
    if (!x || !isObject(x) || x instanceof RegExp) return String(x);
    indent = indent || '';
    var array = Array.isArray(x), open = array ? '[' : '{', close = array ? ']' : '}';
    var parts = Object.keys(x).map(function (name) {
      return (array ? '' : JSON.stringify(name) + ' : ') + tojson(x[name], oneLine ? indent : indent + '\t', oneLine || false);
    });
    if (!parts.length) return open + ' ' + close;
    var gap = oneLine ? ' ' + (array ? '' : indent) : '\n\t' + indent;
    var text = open + gap + parts.join(',' + gap) + (oneLine ? ' ' : '\n' + indent) + close;
    return oneLine === undefined && text.length < 80 ? text.replace(/[\t\n]+/g, ' ') : text;
  }

  function doassert(message) { throw new Error(message); }

  function assert(holds, message) { if (!holds) doassert('assert failed' + (message ? ' : ' + message : '')); }

  // eslint-disable-next-line eqeqeq -- NumberLong(1) equals 1
  function isEqual(a, b) { return a == b || tojson(a) === tojson(b); }

  /** Returns an assertion that takes two values and an optional message. */
  function comparison(relation, holds) {
    return function (a, b, message) {
      if (!holds(a, b)) assert(false, `expected ${tojson(a)} ${relation} ${tojson(b)}` + (message ? ' : ' + message : ''));
    };
  }

  internal.define(assert, {
    eq: comparison('==', isEqual),
    neq: comparison('!=', (a, b) => !isEqual(a, b)),
    lt: comparison('<', (a, b) => a < b),
    lte: comparison('<=', (a, b) => a <= b),
    gt: comparison('>', (a, b) => a > b),
    gte: comparison('>=', (a, b) => a >= b),
    contains: comparison('in', (x, list) => list.some((each) => isEqual(each, x))),
    isnull: function (x, message) { assert.eq(x, null, message); },
    between: function (low, x, high, message) {
      assert.lte(low, x, message);
      assert.lte(x, high, message);
    },
    close: function (a, b, message, places = 4) { assert.lt(Math.abs(a - b), 0.5 / 10 ** places, message); },
    doesNotThrow: function (f, args) { return f.apply(null, args); },
    throws: function (f, args, message) {
      try {
        f.apply(null, args);
      } catch (error) {
        return error;
      }
      return assert(false, 'the function did not throw' + (message ? ' : ' + message : ''));
    }
  });

  // Scripts have nowhere to write to; one that was debugged with print() still has to run.
  function discard() {}

  internal.define(globalThis, {
    tojson: tojson,
    tojsononeline: function (x) { return tojson(x, ' ', true); },
    print: discard,
    printjson: discard,
    printjsononeline: discard,
    doassert: doassert,
    assert: assert,
    isNumber: function (x) { return typeof x === 'number'; },
    isString: function (x) { return typeof x === 'string'; },
    isObject: isObject,
    bsonWoCompare: internal.compare,
    hex_md5: internal.md5,
    sleep: internal.sleep
  });

  internal.define(String.prototype, {
    ltrim: String.prototype.trimStart,
    rtrim: String.prototype.trimEnd,
    pad: function (length, atEnd, by) { return atEnd ? this.padEnd(length, by) : this.padStart(length, by); }
  });
  internal.define(Number.prototype, { zeroPad: function (length) { return String(this).padStart(length, '0'); } });
  internal.define(RegExp, { escape: function (text) { return text.replace(/[\s#$()*+,\-.?[\\\]^{|}]/g, '\\$&'); } });

  internal.define(Array, {
    tojson: function (list, indent, oneLine) { return tojson(list, indent, oneLine || false); },
    sum: function (list) { return list.length ? list.reduce(function (sum, x) { return sum + x; }) : null; },
    avg: function (list) { return list.length ? Array.sum(list) / list.length : null; },
    stdDev: function (list) {
      var mean = Array.avg(list);
      return Math.sqrt(Array.sum(list.map(function (x) { return (x - mean) * (x - mean); })) / list.length);
    },
    // eslint-disable-next-line eqeqeq -- NumberLong(1) is found as 1
    contains: function (list, x) { return list.some(function (each) { return each == x; }); },
    unique: function (list) {
      return list.reduce(function (kept, x) { if (!Array.contains(kept, x)) kept.push(x); return kept; }, []);
    }
  });

  internal.define(Object, {
    bsonsize: internal.size,
    keySet: Object.keys,
    extend: function (to, from, deep) {
      for (var name in from) {
        var x = from[name];
        to[name] = deep && x && isObject(x) && !internal.describe(x) ? Object.extend(Array.isArray(x) ? [] : {}, x, true) : x;
      }
      return to;
    },
    merge: function (a, b, deep) { return Object.extend(Object.extend({}, a, deep), b, deep); }
  });
})(globalThis.internal);
