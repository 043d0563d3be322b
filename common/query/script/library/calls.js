// From a client's text to a function, and the ways to call one (enum script_use).
(function (internal) {
  'use strict';
  var UNKNOWN_ERROR = 8, INTERPRETER_FAILURE = 139, CODE = Symbol('code');
  var LAST_MATCH = /\bRegExp\s*(\[|\.\s*(\$|input|last|left|right))/;
  var FUNCTION = /^(\s|\/\/.*\n|\/\*[\s\S]*?\*\/)*function\b/;
  var EACH_MS = 10, EACH_BYTES = 8192, now = Date.now; // several calls must stay within the limits of one
  var compiled = Object.create(null), valuesOf = Object.values;

  // The daemon accepts only the codes that failure_code() in script.c lists.
  internal.fail = function (code, message) {
    var error = new Error(message);
    error[CODE] = code;
    throw error;
  };

  function parsed(body) {
    try {
      return Function(body);
    } catch (syntax) {
      return null;
    }
  }

  function returning(expression) { return '\nreturn (' + expression + '\n)'; }

  // A last statement that is an expression is the result. Where it begins, only the parser knows.
  function ofStatements(text) {
    var whole = Function(text), boundary = /;|[}\n](?!\s*[-+([/])/g;
    while (boundary.test(text)) {
      var head = text.slice(0, boundary.lastIndex), last = text.slice(boundary.lastIndex);
      if (/^\s*(\{|function\b)/.test(last) || !parsed(returning(last)) || !parsed(head)) continue;
      var inComment = parsed(head + '@');
      if (!inComment) return Function(head + returning(last));
    }
    return whole;
  }

  function ofText(text) {
    if (!text.trim()) throw new Error('a script must not be empty');
    var bare = text.replace(/;\s*(\/\/[^\n'"]*\s*)?$/, ''), expression = parsed(returning(bare));
    if (expression) return FUNCTION.test(bare) ? expression() : expression;
    if (/^\s*function\s*\(/.test(bare)) Function('(' + bare + '\n)'); // throws what is wrong in it, not that it has no name
    return ofStatements(parsed(bare) ? bare : text);
  }

  internal.compile = function (text) {
    if (compiled[text]) return compiled[text];
    if (LAST_MATCH.test(text)) internal.rememberMatches();
    return (compiled[text] = ofText(text));
  };

  /** As on MongoDB, a returned array loses its holes, and its named properties become elements. Neither applies to a nested array. */
  function returned(value) { return internal.isArray(value) ? valuesOf(value) : value; }

  function resultOf(f, args) { return returned(f.apply({}, args)); }

  var uses = [
    function call(f, _subject, args) { return resultOf(f, args); },
    function test(f, doc) { return Boolean(f.call(globalThis.obj = doc)); },
    function map(f, doc) {
      var emitted = [];
      globalThis.emit = function (key, value) {
        if (arguments.length !== 2) internal.fail(31220, 'emit takes a key and a value');
        emitted.push(internal.copy({ k: key === undefined ? null : key, v: value })); // the script may go on to change them
      };
      f.call(doc);
      globalThis.emit = undefined;
      return emitted;
    },
    function fold(f, first, calls) {
      return returned(calls.reduce(function (state, args) { return f.apply({}, [state].concat(args)); }, first));
    },
    function each(f, _subject, calls) {
      var results = [], bytes = 0, end = now() + EACH_MS;
      for (var i = 0; i < calls.length && (i === 0 || (bytes < EACH_BYTES && now() < end)); i++) {
        var value = results[i] = resultOf(f, calls[i]);
        if (typeof value === 'number') continue;
        results[i] = internal.copy({ value: value }); // a later call may change the value
        bytes += internal.size(results[i]);
      }
      return results;
    }
  ];

  internal.run = function (text, use, subject, args, scope, stored) {
    if (scope || stored) Object.assign(globalThis, scope, stored);
    return { value: uses[use](internal.compile(text), subject, args) };
  };

  internal.explain = function (thrown) {
    if (!(thrown instanceof Error)) {
      return { code: Object(thrown) === thrown ? INTERPRETER_FAILURE : UNKNOWN_ERROR, errmsg: 'uncaught exception: ' + String(thrown) };
    }
    return { code: thrown[CODE] || INTERPRETER_FAILURE, errmsg: thrown[CODE] ? thrown.message : String(thrown) };
  };

  delete globalThis.internal;
  return internal;
})(globalThis.internal);
