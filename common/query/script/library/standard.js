// The everyday functions of later standards that Duktape lacks, and those in which it differs from MongoDB's engine.
(function (internal) {
  'use strict';

  /** Adds properties that `for ... in` does not show. */
  var define = internal.define = function (target, members) {
    for (var name in members) Object.defineProperty(target, name, { value: members[name], writable: true, configurable: true });
  };

  function at(i) {
    i = Math.trunc(i) || 0;
    return this[i < 0 ? this.length + i : i];
  }

  function byText(a, b) {
    a = String(a);
    b = String(b);
    return a < b ? -1 : a > b ? 1 : 0;
  }

  function indexes(list) {
    for (var all = [], i = 0; i < list.length; i++) all[i] = i;
    return all;
  }

  var unstableSort = Array.prototype.sort;

  define(Array.prototype, {
    at: at,
    findIndex: function (test, self) {
      for (var i = 0; i < this.length; i++) if (test.call(self, this[i], i, this)) return i;
      return -1;
    },
    find: function (test, self) { return this[this.findIndex(test, self)]; },
    includes: function (x, from) { return x === x ? this.indexOf(x, from) >= 0 : this.slice(from).some(Number.isNaN); },
    fill: function (x, from, to) {
      indexes(this).slice(from, to).forEach(function (i) { this[i] = x; }, this);
      return this;
    },
    flat: function (depth) {
      var all = [];
      (function add(list, left) {
        list.forEach(function (x) { if (left >= 1 && Array.isArray(x)) add(x, left - 1); else all.push(x); });
      })(this, depth === undefined ? 1 : depth);
      return all;
    },
    flatMap: function (f, self) { return this.map(f, self).flat(); },
    sort: function (compare) {
      var was = Array.from(this);
      compare = compare || byText;
      function behind(a, b) { return a === undefined || b === undefined ? b !== undefined : compare(a, b) > 0; }
      // Equal elements keep their order, and a comparison may answer true or false.
      unstableSort.call(indexes(was), function (i, k) {
        return i === k ? 0 : i < k ? (behind(was[i], was[k]) ? 1 : -1) : (behind(was[k], was[i]) ? -1 : 1);
      }).forEach(function (from, to) { this[to] = was[from]; }, this);
      return this;
    }
  });

  define(Array, {
    from: function (list, f, self) {
      if (typeof list === 'string') list = list.match(/[\ud800-\udbff][\udc00-\udfff]|[\s\S]/g) || [];
      return indexes(list).map(function (i) { return f ? f.call(self, list[i], i) : list[i]; });
    },
    of: function () { return Array.from(arguments); }
  });

  // What for...of is rewritten to (syntax/rewrite.c). A list may grow meanwhile.
  define(globalThis, {
    $$$of: function (list) {
      var kind = Object.prototype.toString.call(list), i = 0;
      if (list && list[Symbol.iterator]) throw new TypeError('for...of over an iterator is not supported');
      if (!/(Array|Arguments|String)]$/.test(kind)) throw new TypeError(kind + ' is not iterable');
      if (kind === '[object String]') list = Array.from(String(list));
      return {
        next: function () {
          this.value = list[i];
          return i++ < list.length;
        }
      };
    }
  });

  define(Object, {
    values: function (o) { return Object.keys(o).map(function (name) { return o[name]; }); },
    entries: function (o) { return Object.keys(o).map(function (name) { return [name, o[name]]; }); },
    fromEntries: function (pairs) { return pairs.reduce(function (o, pair) { o[pair[0]] = pair[1]; return o; }, {}); },
    hasOwn: function (o, name) { return Object.prototype.hasOwnProperty.call(o, name); }
  });

  function padding(text, length, by) {
    var n = length - text.length;
    by = by === undefined ? ' ' : String(by);
    return n > 0 && by ? by.repeat(Math.ceil(n / by.length)).slice(0, n) : '';
  }

  define(String.prototype, {
    at: at,
    padStart: function (length, by) { return padding(this, length, by) + this; },
    padEnd: function (length, by) { return this + padding(this, length, by); },
    trimStart: function () { return this.replace(/^\s+/, ''); },
    trimEnd: function () { return this.replace(/\s+$/, ''); },
    replaceAll: function (what, by) {
      return this.replace(what instanceof RegExp ? what : new RegExp(String(what).replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'), 'g'), by);
    }
  });

  // --- dates as text: Duktape reads and writes ISO's form only ---

  var IsoDate = Date;

  function parseDate(text) {
    text = String(text).replace(/ \(.*\)$/, '').replace(/GMT(?=[-+])/, '');
    var iso = /^[-+]?\d{4,6}(-\d\d){0,2}($|T)/.test(text);
    var read = iso ? { ms: IsoDate.parse(text), zoned: !/T[\d:.]*$/.test(text) } : null;
    if (!read || isNaN(read.ms)) read = internal.date(text) || { ms: NaN };
    return read.zoned ? read.ms : read.ms + 60000 * new IsoDate(read.ms).getTimezoneOffset();
  }

  globalThis.Date = function Date(value) {
    if (!(this instanceof Date)) return String(new IsoDate());
    if (arguments.length !== 1) return Reflect.construct(IsoDate, arguments);
    return new IsoDate(typeof value === 'string' ? parseDate(value) : value instanceof Date ? value.getTime() : value);
  };
  Date.prototype = IsoDate.prototype;
  define(Date, { now: function () { return Math.floor(IsoDate.now()); }, UTC: IsoDate.UTC, parse: parseDate });

  function digits(n, count) { return String(n).padStart(count, '0'); }

  /** A method that gives `form` with the parts of its date filled in. */
  function dateText(form, local) {
    return function () {
      if (isNaN(this)) return 'Invalid Date';
      var east = local ? -this.getTimezoneOffset() : 0, d = new Date(this.getTime() + east * 60000), away = Math.abs(east);
      var parts = {
        weekday: 'SunMonTueWedThuFriSat'.substr(3 * d.getUTCDay(), 3),
        month: 'JanFebMarAprMayJunJulAugSepOctNovDec'.substr(3 * d.getUTCMonth(), 3),
        day: digits(d.getUTCDate(), 2),
        year: digits(d.getUTCFullYear(), 4),
        time: d.toISOString().slice(-13, -5),
        zone: (east < 0 ? '-' : '+') + digits(Math.floor(away / 60), 2) + digits(away % 60, 2) + (east ? '' : ' (UTC)')
      };
      return form.replace(/[a-z]+/g, function (name) { return parts[name]; });
    };
  }

  define(Date.prototype, {
    constructor: Date,
    toString: dateText('weekday month day year time GMTzone', true),
    toDateString: dateText('weekday month day year', true),
    toTimeString: dateText('time GMTzone', true),
    toUTCString: dateText('weekday, day month year time GMT', false)
  });
})(globalThis.internal);
