// Helpers that build elements. Text always goes through textContent, so a user's text is never parsed as HTML.

/** @template {HTMLElement} T @param {string} id @returns {T} */
export const $ = id => /** @type {T} */ (document.getElementById(id));

/** @param {string} name @param {string} [text] @param {string} [kind] the class */
export function element(name, text = '', kind = '') {
  const e = document.createElement(name);
  e.textContent = text;
  if (kind) e.className = kind;
  return e;
}

/** @param {string} text @param {(e: MouseEvent) => void} run @param {string} [kind] @param {boolean} [disabled] */
export function button(text, run, kind = '', disabled = false) {
  const b = /** @type {HTMLButtonElement} */ (element('button', text, kind));
  b.dataset.focus = text;
  b.disabled = disabled;
  b.onclick = run;
  return b;
}

/** @param {string} text @param {string} href */
export function link(text, href) {
  const a = Object.assign(element('a', text, 'link'), { href });
  a.dataset.focus = href;
  return a;
}

/**
 * Returns a text as nodes, in which each part between backquotes is a command.
 * @param {string} text @param {(prose: string) => (Node | string)[]} [format] for the other parts
 */
export const withCommands = (text, format = prose => [prose]) => text.split(/`([^`]+)`/).flatMap((part, i) => (i % 2 ? element('code', part) : format(part)));

/** Sets the text if it has changed. @param {HTMLElement} e @param {string} text */
export function say(e, text) { if (e.textContent !== text) e.textContent = text; }

/**
 * Replaces the children if `key` has changed. The focus moves to the new child that has the same `data-focus`.
 * @param {HTMLElement} e @param {unknown} key @param {() => (Node | string)[]} make
 */
export function renew(e, key, make) {
  const text = JSON.stringify(key), active = /** @type {HTMLElement | null} */ (document.activeElement);
  // A click is lost if its button is replaced between the press and the release.
  if (e.dataset.key === text || e.querySelector('button:active, a:active')) return;
  e.dataset.key = text;
  const focus = e.contains(active) ? active?.dataset.focus : undefined;
  e.replaceChildren(...make());
  if (focus) /** @type {HTMLElement | null} */ (e.querySelector(`[data-focus="${CSS.escape(focus)}"]`))?.focus({ preventScroll: true });
}

/** Applies the stored theme or else the system's, and connects the button `theme`. Returns the function that changes the theme. @param {() => void} [onChange] */
export function themeSwitch(onChange) {
  const dark = matchMedia('(prefers-color-scheme: dark)'), { dataset } = document.documentElement;
  function apply() {
    dataset.theme = localStorage.getItem('theme') ?? (dark.matches ? 'dark' : 'light');
    say($('theme'), dataset.theme === 'dark' ? 'Light' : 'Dark');
    onChange?.();
  }
  function turn() {
    localStorage.setItem('theme', dataset.theme === 'dark' ? 'light' : 'dark');
    apply();
  }
  dark.onchange = apply;
  $('theme').onclick = turn;
  apply();
  return turn;
}
