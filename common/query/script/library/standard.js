// The standard functions in which QuickJS differs from MongoDB's engine.
(function (internal) {
  'use strict';

  /** Adds properties that `for ... in` does not show. */
  var define = internal.define = function (target, members) {
    for (var name in members) Object.defineProperty(target, name, { value: members[name], writable: true, configurable: true });
  };

  internal.isArray = Array.isArray; // Unlike JS_IsArray(), it looks through a proxy.
  for (var name of ['atob', 'btoa', 'DOMException', 'performance', 'queueMicrotask']) delete globalThis[name];
  // MongoDB lacks these two. In QuickJS, they leak objects and expose the engine's own functions (its commits 07e30aa and a13b615).
  delete Error.prepareStackTrace;
  delete Error.stackTraceLimit;

  // --- sorting ---

  var nativeSort = Array.prototype.sort, nativeFilter = Array.prototype.filter;

  // MongoDB's engine asks only whether an earlier element belongs after a later one. Scripts therefore work there with
  // comparisons that return a boolean or that never return 0.
  define(Array.prototype, {
    sort: function (compare) {
      if (typeof compare !== 'function') return nativeSort.call(this, compare);
      var was = nativeFilter.call(this, () => true); // without the holes, which go to the end
      function behind(a, b) { return a === undefined || b === undefined ? b !== undefined : compare(a, b) > 0; }
      var order = nativeSort.call([...was.keys()], (i, k) => (i < k ? (behind(was[i], was[k]) ? 1 : -1) : (behind(was[k], was[i]) ? -1 : 1)));
      order.forEach((from, to) => { this[to] = was[from]; });
      for (var hole = was.length; hole < this.length; hole++) delete this[hole];
      return this;
    }
  });

  // --- RegExp.$1 and its relatives ---

  /** Makes every later match update these properties. That slows matching, so only scripts that name them call this. */
  internal.rememberMatches = function () {
    if ('$1' in RegExp) return;
    var nativeExec = RegExp.prototype.exec, last = nativeExec.call(/(?:)/, '');
    define(RegExp.prototype, {
      exec: function (text) {
        var match = nativeExec.call(this, text);
        if (match) last = Object.assign([], match);
        return match;
      }
    });
    function property(names, get) { for (var name of names) Object.defineProperty(RegExp, name, { get: get }); }
    for (let i = 1; i <= 9; i++) property(['$' + i], () => last[i] ?? '');
    property(['input', '$_'], () => last.input);
    property(['lastMatch', '$&'], () => last[0]);
    property(['lastParen', '$+'], () => last.slice(1).at(-1) ?? '');
    property(['leftContext', '$`'], () => last.input.slice(0, last.index));
    property(['rightContext', "$'"], () => last.input.slice(last.index + last[0].length));
  };

  // --- dates as text ---

  var NativeDate = Date;

  // QuickJS parses only the ISO form here, because it would otherwise find a date in text such as "item 1".
  function parseDate(text) {
    text = String(text).replace(/ \(.*\)$/, '').replace(/GMT(?=[-+])/, '');
    var ms = /^(\d{4}|[-+]\d{6})(-\d\d){0,2}($|T)/.test(text) ? NativeDate.parse(text) : NaN;
    if (!isNaN(ms)) return ms;
    var read = internal.date(text) || { ms: NaN };
    var utc = new NativeDate(read.ms);
    return read.zoned || isNaN(utc) ? utc.getTime() : NativeDate.parse(utc.toISOString().slice(0, -1)); // without its Z, the time is local
  }

  globalThis.Date = function Date(...args) {
    if (!new.target) return String(new NativeDate());
    return Reflect.construct(NativeDate, args.length === 1 && typeof args[0] === 'string' ? [parseDate(args[0])] : args, new.target);
  };
  Date.prototype = NativeDate.prototype;
  define(Date, { now: NativeDate.now, UTC: NativeDate.UTC, parse: parseDate });

  function withZoneName(method) {
    return function () { return method.call(this).replace(/GMT\+0000$/, '$& (UTC)'); };
  }

  var nativeToString = Date.prototype.toString;

  /** Returns a method that rearranges the local weekday, month, day, year and time of its date. */
  function localText(arrange) {
    return function () { return isNaN(this) ? 'Invalid Date' : arrange(nativeToString.call(this).split(' ')); };
  }

  define(Date.prototype, {
    constructor: Date,
    toLocaleString: localText(([weekday, month, day, year, time]) => [weekday, month, day.replace(/^0/, ' '), time, year].join(' ')),
    toLocaleTimeString: localText((parts) => parts[4]),
    toString: withZoneName(nativeToString),
    toTimeString: withZoneName(Date.prototype.toTimeString)
  });
})(globalThis.internal);
