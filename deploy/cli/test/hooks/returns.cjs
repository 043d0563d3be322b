// Decides from a script's text whether a call passes its result on to the caller. It does not parse the script fully.
'use strict';

const TOKEN = /\s+|\/\/.*|\/\*[^]*?\*\/|"(?:\\[^]|[^"\\\n])*"|'(?:\\[^]|[^'\\\n])*'|[\w$#\u0080-\uffff]+|=>|[^]/y;
const REGULAR_EXPRESSION = /\/(?![*/])(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n[])+\/\w*/y;
const TEMPLATE_PART = /[`}](?:\\[^]|\$(?!\{)|[^`\\$])*(?:`|\$\{)/y;
const OPERATOR_WORD = /^(return|await|yield|void|typeof|new|in|of|instanceof|case|throw|else|do)$/;
const FUNCTION_CHARACTERS = 3000; // the search for the return of a variable ends after this distance

/** @param {string | undefined} token */
const isWord = token => /^[\w$#\u0080-\uffff]/.test(token ?? '');
/** @param {string | undefined} token */
const endsOperand = token => (isWord(token) ? !OPERATOR_WORD.test(token ?? '') : /^(["'`]|\(\)|\[\]|\{\})/.test(token ?? ''));

/**
 * @param {RegExp} pattern a sticky expression
 * @param {string} code
 * @param {number} offset
 */
function matchAt(pattern, code, offset) {
  pattern.lastIndex = offset;
  return pattern.exec(code)?.[0];
}

/**
 * Returns the tokens up to the one at the offset. A closed pair of brackets becomes one token, such as "()".
 * @param {string} code
 * @param {number} offset
 */
function tokensUpTo(code, offset) {
  /** @type {string[]} */
  const tokens = [];
  /** @type {number[]} the indexes of the open brackets */
  const open = [];
  for (let at = 0, text; at <= offset && at < code.length; at += text.length) {
    const resumesTemplate = code[at] === '}' && tokens[open.at(-1) ?? -1] === '${';
    const template = code[at] === '`' || resumesTemplate ? matchAt(TEMPLATE_PART, code, at) : undefined;
    const expression = code[at] === '/' && !endsOperand(tokens.at(-1)) ? matchAt(REGULAR_EXPRESSION, code, at) : undefined;
    text = template ?? expression ?? matchAt(TOKEN, code, at) ?? code[at];
    if (resumesTemplate) tokens.length = open.pop() ?? 0;
    if (template?.endsWith('${')) open.push(tokens.push('${') - 1);
    else if (template || expression) tokens.push('""');
    else if (at === offset && text === '(') break; // the call's own arguments
    else if (/^[([{]$/.test(text)) open.push(tokens.push(text) - 1);
    else if (/^[)\]}]$/.test(text)) tokens.push(tokens.splice(open.pop() ?? 0)[0] + text);
    else if (!/^(\s|\/[/*])/.test(text)) tokens.push(text);
  }
  return tokens;
}

/**
 * Returns whether the call at an offset is in a `return` statement or in the body of an arrow function, or whether its
 * result is assigned to a variable that the function returns.
 * @param {string} code
 * @param {number} offset
 */
function returnsResult(code, offset) {
  const tokens = tokensUpTo(code, offset);
  for (let i = tokens.length - 2; i >= 0; i--) {
    const token = tokens[i], before = tokens[i - 1];
    if (token === 'return' || token === '=>') return true;
    if (token === '=' && isWord(before)) {
      const variable = `(this\\.)?${before.replaceAll('$', '\\$')}`;
      if (new RegExp(`\\breturn ([^;\\n]*[?:] *)?${variable} *[:;}\\r\\n]`).test(code.slice(offset, offset + FUNCTION_CHARACTERS))) return true;
    }
    // Promise.resolve() returns the promise that it gets.
    const isArgument = token === '(' && endsOperand(before) && tokens.slice(i - 3, i).join('') !== 'Promise.resolve';
    const lacksSemicolon = endsOperand(token) && endsOperand(tokens[i + 1]) && isWord(tokens[i + 1]);
    if (isArgument || lacksSemicolon || /^([;,{[]|\$\{|void|else)$/.test(token)) return false;
  }
  return false;
}

module.exports = { returnsResult };
