// Arrow functions, which Duktape lacks, rewritten: `a => b` is `(function (a) { return (b); }.bind(this))`.
// What does not fit that pattern stays a syntax error.
(function (internal) {
  'use strict';
  var SPACE = /\s+|\/\/.*|\/\*[\s\S]*?\*\/|/g;
  var TOKEN = /[\w$\x80-\uffff]+|"(\\[\s\S]|[^"\\])*"|'(\\[\s\S]|[^'\\])*'|=>|\+\+|--|[\s\S]|/g;
  var REGEX = /\/(\\.|\[(\\.|[^\]\\])*\]|[^/\\[\n])+\/\w*|/g;
  var WORD = /^[\w$\x80-\uffff]/, OPERATOR_WORD = /^(return|typeof|case|throw|else|void|delete|new|in|instanceof)$/;

  function endsOperand(token) {
    return token && (WORD.test(token.text) ? !OPERATOR_WORD.test(token.text) : /^(["')\]}]|\/.|\+\+|--)/.test(token.text));
  }

  /** Each has the space before it; a bracket also its partner's index. The last one is empty. */
  function tokensOf(source) {
    var tokens = [], open = [], at = 0;
    function take(pattern) {
      pattern.lastIndex = at;
      var text = pattern.exec(source)[0];
      at += text.length;
      return text;
    }
    do {
      for (var space = '', more; (more = take(SPACE));) space += more;
      var token = { space: space, text: (!endsOperand(tokens.at(-1)) && take(REGEX)) || take(TOKEN), before: '', behind: '' };
      if (/^[([{]/.test(token.text)) open.push(tokens.length);
      if (/^[)\]}]/.test(token.text) && open.length) tokens[token.opening = open.pop()].closing = tokens.length;
      tokens.push(token);
    } while (token.text);
    return tokens;
  }

  /** The index of the last token of the expression that begins at `i`. */
  function expressionEnd(tokens, i) {
    for (var questions = 0; ; i = (tokens[i].closing || i) + 1) {
      var text = tokens[i].text;
      var nextStatement = tokens[i].space.includes('\n') && endsOperand(tokens[i - 1]) && WORD.test(text) && !/^in(stanceof)?$/.test(text);
      questions += (text === '?') - (text === ':');
      if (questions < 0 || nextStatement || /^[,;)\]}]?$/.test(text)) return i - 1;
    }
  }

  function rewrite(arrow, i, tokens) {
    if (arrow.text !== '=>' || i === 0) return;
    var listed = tokens[i - 1].opening !== undefined, block = tokens[i + 1].text === '{';
    var last = block ? tokens[i + 1].closing : expressionEnd(tokens, i + 1);
    var first = listed ? tokens[i - 1].opening : i - 1;
    if (!last || endsOperand(tokens[first - 1])) return; // `async`
    if (tokens.slice(i, last + 1).some(function (token) { return token.text === 'arguments'; })) return; // it would get its own
    tokens[first].before = listed ? '(function ' : '(function (';
    arrow.instead = (listed ? ' ' : ') ') + (block ? '' : '{ return (');
    tokens[last].behind = (block ? '' : '); }') + '.bind(this))' + tokens[last].behind;
  }

  internal.withoutArrows = function (source) {
    var tokens = tokensOf(source);
    tokens.forEach(rewrite);
    return tokens.map(function (token) { return token.space + token.before + (token.instead || token.text) + token.behind; }).join('');
  };
})(globalThis.internal);
