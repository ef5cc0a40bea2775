// Finds everything by a few letters: pages, services, nodes, keys. '>' lists commands, ':' pages, '@' datacenters.
import { get } from './api.js';
import { copy, say } from './dialog.js';
import { html, render } from './html.js';
import { listed } from './keys.js';
import { go, link, linkWith } from './router.js';

const places = [['Overview', ''], ['Services', 'services'], ['Nodes', 'nodes'], ['Key/Value', 'kv'], ['Locks', 'locks'], ['Events', 'events'], ['Recent changes', 'changes'], ['Intentions', 'intentions'], ['Config entries', 'config'],
  ['Gateways', 'gateways'], ['Peers', 'peers'], ['Access', 'acls'], ['Explain a permission', 'acls/explain'], ['Prepared queries', 'queries'], ['Operator', 'operator'], ['Agent', 'agent'], ['API', 'api'], ['Settings', '../settings']];

const kinds = {
  services: ({ name }) => link('services', name),
  nodes: ({ name }) => link('nodes', name),
  keys: ({ name }) => linkWith({ k: name }, 'key'),
  values: ({ name }) => linkWith({ k: name }, 'key'),
  intentions: ({ name }) => linkWith({ filter: name }, 'intentions'),
  config: ({ name }) => link('config', ...name.split('/')),
  tokens: ({ name }) => link('acls', 'tokens', name),
};

let recent = [];

const hits = (text, words) => words.every(word => text.toLowerCase().includes(word));

/** What can be done with the selected rows, or else with the current one. */
const actions = () => [...document.querySelectorAll('main .table')].flatMap(({ table }) => {
  const rows = table.marks.length ? table.marks : [table.currentRow];
  const all = { 'Copy names': () => copy(rows.map(row => table.nameOf(row)).join('\n')).then(() => say('Copied.')), ...table.actions };
  return rows[0] ? Object.entries(all).map(([text, run]) => ({ text, kind: `${rows.length} selected`, run: () => run(rows) })) : [];
});

async function find(text, signal) {
  const words = text.replace(/^[>:@]/, '').toLowerCase().split(/\s+/).filter(Boolean);
  const pages = places.filter(([title]) => hits(title, words)).map(([title, path]) => ({ text: title, kind: 'page', to: path === '../settings' ? 'settings' : link(...path.split('/')) }));
  if (text[0] === ':') return pages;
  const offered = actions().filter(action => hits(action.text, words));
  if (text[0] === '>') return [...offered, ...listed().filter(key => hits(key.text, words)).map(key => ({ text: key.text, kind: key.keys, run: key.run }))];
  if (text[0] === '@') return (await get('catalog/datacenters', { signal })).filter(name => hits(name, words)).map(name => ({ text: name, kind: 'datacenter', to: encodeURIComponent(name) }));
  if (!words.length) return [...offered, ...recent, ...pages].slice(0, 20);
  const found = await get(`internal/ui/search?limit=30&in=services,nodes,keys&q=${encodeURIComponent(words.join(' '))}`, { signal });
  return [...found.matches.map(match => ({ text: match.name, kind: match.kind.replace(/s$/, ''), to: kinds[match.kind]?.(match) })), ...offered, ...pages].slice(0, 40);
}

/** Opens the palette. */
export function palette(text = '') {
  const dialog = Object.assign(document.createElement('dialog'), { className: 'palette', ariaLabel: 'Find anything' });
  let items = [], at = 0, abort = new AbortController();
  const close = () => { abort.abort(); dialog.close(); dialog.remove(); };
  const choose = item => {
    if (!item) return;
    close();
    if (item.run) return item.run(new KeyboardEvent('keydown'));
    recent = [item, ...recent.filter(each => each.to !== item.to)].slice(0, 8);
    go(item.to);
  };
  const draw = () => {
    render(html`<input type="text" role="combobox" aria-expanded="true" aria-controls="found" aria-activedescendant=${`found-${at}`} aria-label="Find anything" placeholder="Service, node, key or page" .value=${text} @input=${event => search(event.target.value)} @keydown=${press}>
      <div role="listbox" id="found" aria-label="Found">${items.map((item, i) => html`<div role="option" id=${`found-${i}`} aria-selected=${i === at} @click=${() => choose(item)}><span class="dim">${item.kind}</span><span>${item.text}</span></div>`)}
      ${items.length ? '' : html`<p class="empty">Nothing found.</p>`}</div>`, dialog);
    dialog.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' });
  };
  const search = async next => {
    text = next;
    abort.abort();
    abort = new AbortController();
    const { signal } = abort;
    const found = await find(text, signal).catch(() => null);
    if (signal.aborted || !found) return;
    [items, at] = [found, 0];
    draw();
  };
  const press = event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) at = Math.min(items.length - 1, Math.max(0, at + step));
    else if (event.key === 'Enter') return choose(items[at]);
    else return;
    event.preventDefault();
    draw();
  };
  dialog.addEventListener('cancel', event => { event.preventDefault(); close(); });
  dialog.addEventListener('click', event => { if (event.target === dialog) close(); });
  document.body.append(dialog);
  draw();
  dialog.showModal();
  dialog.querySelector('input').focus();
  search(text);
}
