// BSON's types as scripts know them, from Extended JSON (revive) and into it (describe).
(function (internal) {
  'use strict';
  var BAD_VALUE = 2, FAILED_TO_PARSE = 9, WORD = 4294967296, define = internal.define;
  var ENCODED = Symbol('base64');
  var AS_JSON = Symbol('json'); // the method of a value that is no document

  /** A global constructor that works without `new`, too. */
  function type(name, init, methods) {
    function Type(a, b, c) {
      var self = Object.create(Type.prototype);
      init.call(self, a, b, c);
      return self;
    }
    Object.defineProperty(Type, 'name', { value: name });
    define(Type.prototype, methods);
    define(Type.prototype, { tojson: methods.toString });
    Type.prototype[AS_JSON] = methods.toJSON;
    return (globalThis[name] = Type);
  }

  /** `value`, which goes back as what it was made of. */
  function standingFor(json, value) {
    value[AS_JSON] = function () { return json; };
    return value;
  }

  var ObjectId = type('ObjectId', function (hex) {
    this.str = hex === undefined ? internal.newId() : String(hex.valueOf()).toLowerCase();
    if (this.str.length !== 24) internal.fail(10448, 'an ObjectId has 24 digits');
    if (/[^0-9a-f]/.test(this.str)) internal.fail(10430, 'an ObjectId has hexadecimal digits');
  }, {
    isObjectId: true,
    valueOf: function () { return this.str; },
    equals: function (other) { return this.str === other.str; },
    getTimestamp: function () { return new Date(1000 * parseInt(this.str.slice(0, 8), 16)); },
    toString: function () { return 'ObjectId("' + this.str + '")'; },
    toJSON: function () { return { $oid: this.str }; }
  });

  ObjectId.fromDate = function (date) { return ObjectId(Math.floor(date / 1000).toString(16).padStart(8, '0').padEnd(24, '0')); };

  function exactNumber() { return Number(this.exactValueString); }

  type('NumberInt', function (n) { this.exactValueString = String(n | 0); }, {
    valueOf: exactNumber,
    toNumber: exactNumber,
    toString: function () { return 'NumberInt(' + this.exactValueString + ')'; },
    toJSON: exactNumber
  });

  var NumberLong = type('NumberLong', function (n) {
    this.exactValueString = typeof n === 'string' ? n : n instanceof NumberLong ? n.exactValueString : Math.trunc(n === undefined ? 0 : n).toFixed(0);
    if (!/^[-+]?\d+$/.test(this.exactValueString)) internal.fail(BAD_VALUE, 'no NumberLong: ' + n);
    this.floatApprox = this.toNumber();
  }, {
    valueOf: exactNumber,
    toNumber: exactNumber,
    compare: function (other) { return internal.compare(this, other); },
    toString: function () {
      var quote = Math.abs(this) < WORD / 2 ? '' : '"';
      return 'NumberLong(' + quote + this.exactValueString + quote + ')';
    },
    toJSON: function () { return { $numberLong: this.exactValueString }; }
  });

  Object.defineProperties(NumberLong.prototype, {
    bottom: {
      get: function () {
        var low = this.exactValueString.match(/\d/g).reduce(function (n, digit) { return (10 * n + Number(digit)) % WORD; }, 0);
        return (this < 0 ? -low : low) >>> 0;
      }
    },
    top: { get: function () { return Math.round((this - this.bottom) / WORD) >>> 0; } }
  });

  var NumberDecimal = type('NumberDecimal', function (n) {
    this.text = typeof n === 'number' ? n.toPrecision(15) : n === undefined ? '0' : n.text || n.exactValueString || String(n);
    if (!/^[-+]?((\d+\.?\d*|\.\d+)(e[-+]?\d+)?|inf(inity)?|nan)$/i.test(this.text)) internal.fail(BAD_VALUE, 'no NumberDecimal: ' + n);
  }, {
    toString: function () { return 'NumberDecimal("' + this.text + '")'; },
    toJSON: function () { return { $numberDecimal: this.text }; }
  });

  var Timestamp = type('Timestamp', function (t, i) {
    this.t = t || 0;
    this.i = i || 0;
  }, {
    getTime: function () { return this.t; },
    getInc: function () { return this.i; },
    toString: function () { return 'Timestamp(' + this.t + ', ' + this.i + ')'; },
    toJSON: function () { return { $timestamp: { t: this.t, i: this.i } }; }
  });

  var BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

  // Four characters of base64 and six hexadecimal digits both encode three bytes.
  function hexOfBase64(text) {
    return text.replace(/=/g, '').replace(/.{1,4}/g, function (group) {
      var bits = 0;
      for (var character of group.padEnd(4, 'A')) bits = bits << 6 | BASE64.indexOf(character);
      return bits.toString(16).padStart(6, '0').slice(0, 2 * (group.length - 1));
    });
  }

  function base64OfHex(hex) {
    return hex.replace(/.{2,6}/g, function (group) {
      var bits = parseInt(group.padEnd(6, '0'), 16);
      return [18, 12, 6, 0].slice(0, group.length / 2 + 1).map((shift) => BASE64[bits >> shift & 63]).join('').padEnd(4, '=');
    });
  }

  /** Fills a BinData from padded base64. */
  function setBinary(binary, subtype, base64) {
    binary[ENCODED] = base64;
    binary.type = subtype;
    binary.len = base64.length / 4 * 3 - base64.endsWith('=') - base64.endsWith('==');
    return binary;
  }

  var BinData = type('BinData', function (subtype, base64) {
    var text = String(base64).replace(/\s|=+\s*$/g, '');
    if (/[^A-Za-z0-9+/]/.test(text) || text.length % 4 === 1) internal.fail(10270, 'invalid base64');
    setBinary(this, subtype, base64OfHex(hexOfBase64(text)));
  }, {
    base64: function () { return this[ENCODED]; },
    hex: function () { return hexOfBase64(this[ENCODED]); },
    length: function () { return this.len; },
    subtype: function () { return this.type; },
    toString: function () {
      if (this.type === 4) return 'UUID("' + this.hex().replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') + '")';
      return 'BinData(' + this.type + ',"' + this.base64() + '")';
    },
    toJSON: function () { return { $binary: this.base64(), $type: this.type.toString(16).padStart(2, '0') }; }
  });

  function HexData(subtype, hex) {
    hex = String(hex);
    if (/[^0-9a-f]/i.test(hex) || hex.length % 2) internal.fail(FAILED_TO_PARSE, 'the data must be pairs of hexadecimal digits');
    return setBinary(Object.create(BinData.prototype), subtype, base64OfHex(hex));
  }

  function UUID(text) {
    if (text === undefined) text = internal.md5(internal.newId() + Math.random()).replace(/(.{12}).(...)./, '$1-4$2-a');
    var uuid = HexData(4, text.replace(/-/g, ''));
    return uuid.len === 16 ? uuid : internal.fail(BAD_VALUE, 'a UUID has 32 digits');
  }

  function ISODate(text) {
    if (text === undefined) return new Date();
    var read = internal.date(text);
    if (!read) throw new Error('invalid ISO date: ' + text);
    return new Date(read.ms);
  }

  function DBRef(collection, id, db) { return db === undefined ? { $ref: collection, $id: id } : { $ref: collection, $id: id, $db: db }; }

  /** MinKey, which MinKey() is too. */
  function extreme(json) {
    function key() { return key; }
    define(key, { toJSON: function () { return json; }, tojson: function () { return globalThis.tojson(json); } });
    return standingFor(json, key);
  }

  var MinKey = extreme({ $minKey: 1 }), MaxKey = extreme({ $maxKey: 1 });
  define(globalThis, { DBRef: DBRef, HexData: HexData, UUID: UUID, MD5: HexData.bind(null, 5), ISODate: ISODate, MinKey: MinKey, MaxKey: MaxKey });

  define(Date.prototype, { tojson: function () { return 'ISODate("' + this.toISOString().replace('.000', '') + '")'; } });
  Date.prototype[AS_JSON] = function () { return { $date: { $numberLong: String(this.getTime() || 0) } }; };
  define(RegExp.prototype, { toJSON: function () { return { $regex: this.source, $options: this.flags }; } });
  RegExp.prototype[AS_JSON] = RegExp.prototype.toJSON;
  Function.prototype[AS_JSON] = function () { return { $code: Function.prototype.toString.call(this) }; };

  // Each gives nothing for a value that JavaScript cannot have: it must not hinder scripts that do not look at it.
  var revivers = {
    $numberLong: NumberLong,
    $numberDecimal: NumberDecimal,
    $symbol: String,
    $minKey: MinKey,
    $maxKey: MaxKey,
    $timestamp: function (v) { return Timestamp(v.t, v.i); },
    $binary: function (v) { return setBinary(Object.create(BinData.prototype), parseInt(v.subType, 16), v.base64); },
    $code: function (code, json) {
      function compiledOnCall() { return internal.compile(code).apply(this, arguments); }
      define(compiledOnCall, { toString: function () { return code; } });
      return standingFor(json, compiledOnCall);
    },
    $regularExpression: function (v, json) {
      try {
        return standingFor(json, new RegExp(v.pattern, v.options));
      } catch (unknownSyntax) {
        return undefined;
      }
    }
  };

  internal.objectId = function (hex) { return { __proto__: ObjectId.prototype, str: hex }; };

  internal.revive = function (holder) {
    var json = holder.v, name = Object.keys(json)[0], value = revivers[name] && revivers[name](json[name], json);
    return value === undefined ? standingFor(json, {}) : value;
  };

  /** The text of {"": value}; nothing for a document. */
  internal.describe = function (value) {
    return value[AS_JSON] && '{"": ' + JSON.stringify(value[AS_JSON]()) + '}';
  };
})(globalThis.internal);
