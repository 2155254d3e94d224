// Builds elements. A string always becomes a text node, never markup.

export const $ = selector => document.querySelector(selector);

/** Returns a new element, such as el('span.pill.good', 'alive'). Children that are false are left out. */
export function el(kind, ...children) {
  const [tag, ...classes] = kind.split('.');
  const element = document.createElement(tag);
  element.className = classes.join(' ');
  element.append(...children.filter(child => child !== false));
  return element;
}

/**
 * Replaces the children only if they differ, so that the user can select text that stays the same. The focus moves
 * from a replaced button to the new one with the same `name`.
 */
export function fill(parent, children) {
  const focused = document.activeElement;
  const hadFocus = parent.contains(focused);
  children.forEach((child, i) => {
    const old = parent.children[i];
    if (!old) parent.append(child);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild.remove();
  if (hadFocus && !focused.isConnected) {
    const buttons = [...parent.querySelectorAll('button')];
    (buttons.find(({name}) => name === focused.name) ?? buttons.at(-1))?.focus({preventScroll: true});
  }
}

/** Unlike `disabled`, this lets a button keep the focus. Its handler must be set with `onPress`. */
export const enable = (button, isEnabled) => { button.ariaDisabled = !isEnabled; };
export const onPress = (button, action) => { button.onclick = () => { if (button.ariaDisabled !== 'true') action(); }; };

export function styled(element, properties) {
  for (const [name, value] of Object.entries(properties)) element.style.setProperty(name, value);
  return element;
}

export const nodeHue = id => (id === 0 ? 'var(--bad)' : `var(--c${(id - 1) % 8})`);
export const dot = (hue, ...children) => styled(el('span.dot', ...children), {'--hue': hue});
export const fact = (name, value) => el('div', el('dt', name), el('dd', value));

/** Ends a request whose connection is dead. The page shows much sooner that it is old. */
const TIMEOUT_MILLIS = 120_000;
const NEW_ADDRESS = 'Each start of `cairn ui` prints a new address in its terminal. Open that one.';

/**
 * Asks the command that serves the page. Throws an error with a sentence for the user. It has `isGone` if the command
 * cannot be reached, and also `isEnded` if another one has taken its port.
 */
export async function ask(path, query = {}) {
  const fail = (sentence, flags) => { throw Object.assign(new Error(sentence), flags); };
  const lost = ({name}) => (name === 'TimeoutError'
    ? fail('`cairn ui` does not answer. It may be suspended: look at its terminal.')
    : fail(`The command that serves this page has ended, or cannot be reached. ${NEW_ADDRESS}`, {isGone: true}));
  const response = await fetch(`${path}?${new URLSearchParams(query)}`, {signal: AbortSignal.timeout(TIMEOUT_MILLIS)})
    .catch(lost);
  if (response.status === 403) fail(NEW_ADDRESS, {isGone: true, isEnded: true});
  const answer = await response.json().catch(lost);
  return response.ok ? answer : fail(answer.error, {isDenied: answer.isDenied});
}
