// What the user has chosen to see. It is kept in the URL's fragment, so that a reload, Back and a link restore it.

/**
 * `prefix`, `from` and `before` select keys, written as the page shows them. A page of them begins `after` or ends
 * `upTo` a key, and `key` is open; these three are ids. `shard` is chosen on the map. Each is empty if it is not set.
 */
export const view = {prefix: '', from: '', before: '', after: '', upTo: '', key: '', shard: ''};

const listeners = [];

/** Calls a function after each change of these parts of the view. */
export const onChange = (names, listener) => listeners.push({names, listener});

/** Changes some parts of the view. Back undoes that, unless it `amends` the last change. */
export function go(changes, {amends = false} = {}) {
  const query = new URLSearchParams(Object.entries({...view, ...changes}).filter(([, value]) => value !== ''));
  const fragment = query.size > 0 ? `#${query}` : '';
  if (fragment === location.hash) return;
  history[amends ? 'replaceState' : 'pushState'](null, '', location.pathname + fragment);
  follow();
}

export const forgetView = () => go(Object.fromEntries(Object.keys(view).map(name => [name, ''])), {amends: true});

function follow() {
  const query = new URLSearchParams(location.hash.slice(1));
  const changed = Object.keys(view).filter(name => view[name] !== (query.get(name) ?? ''));
  changed.forEach(name => { view[name] = query.get(name) ?? ''; });
  listeners.filter(({names}) => names.some(name => changed.includes(name))).forEach(({listener}) => listener());
}

addEventListener('popstate', follow);
follow();
