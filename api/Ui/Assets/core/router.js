// Addresses and pages. The addresses are those of Consul's UI, so that bookmarks and links of other tools go on working.
import { datacenter, facts } from './api.js';

const ui = new URL(document.baseURI);
/** @type {{pattern: RegExp, names: string[], file: string, title: string}[]} */
const routes = [];
let onChange = () => {};

/** Adds a page: 'services/:name/*rest' below the datacenter; '*' takes the rest with its slashes. */
export function route(path, file, extra = {}) {
  const names = [];
  const source = path.split('/').filter(Boolean).map(part => {
    if (part[0] === ':') { names.push(part.slice(1)); return '([^/]+)'; }
    if (part[0] === '*') { names.push(part.slice(1)); return '(.*)'; }
    return part;
  }).join('/');
  routes.push({ pattern: new RegExp(`^${source}/?$`), names, file, ...extra });
}

/** The address of a page of a datacenter, or of what it imports from a peer. Each part is encoded by itself. */
export const linkIn = ({ dc = datacenter.name, peer }, ...parts) => (peer ? `./:${encodeURIComponent(peer)}/` : '') + [dc, ...parts].map(encodeURIComponent).join('/');

/** The same for the shown datacenter: link('services', name). */
export const link = (...parts) => linkIn({}, ...parts);

/** Stands in addresses for all datacenters at once. Only some pages can show that. */
export const all = '*', pagesOfAll = ['', 'services', 'nodes'];

/** The address of a page of the menu. All datacenters stay chosen where that is possible. */
export const toPage = path => linkIn(datacenter.isAll && pagesOfAll.includes(path) ? { dc: all } : {}, path);

/** The address of a page with words for its filter. */
export const linkWith = (query, ...parts) => `${link(...parts)}?${new URLSearchParams(query)}`;

/** Where it is explained why the agent refused something; null if its text names no right. */
export function explanation(text) {
  const right = /lacks permission '(\w+):(\w+)'(?: on "([^"]*)")?/.exec(text);
  return right && linkWith({ resource: right[1], access: right[2], segment: right[3] ?? '' }, 'acls', 'explain');
}

/** An address can be typed by hand, and hold what no name has. */
const decode = text => { try { return decodeURIComponent(text); } catch { return text; } };

/** The values in the address of the open page, which change with it. */
let query = new URLSearchParams();

/** What the address means now: page, values of its names, query. */
export function current() {
  const path = location.pathname.startsWith(ui.pathname) ? location.pathname.slice(ui.pathname.length) : '';
  let parts = path.split('/');
  // Consul's enterprise edition has a partition and a namespace here; only the default ones exist.
  const scopes = [];
  while (parts[0] && /^[_~:]/.test(parts[0])) scopes.push(decode(parts.shift()));
  query = new URLSearchParams(location.search);
  const foreign = scopes.find(scope => /^[_~]/.test(scope) && scope.slice(1) !== 'default');
  if (foreign) return { file: 'missing', values: { why: 'scope', name: foreign.slice(1) }, query };
  const peer = scopes.find(scope => scope[0] === ':')?.slice(1);
  if (parts[0] === 'settings' || parts[0] === 'setting') return { file: 'settings', values: {}, query };
  const rest = parts.slice(1).join('/'), name = decode(parts[0] ?? '');
  Object.assign(datacenter, { name: name && name !== all ? name : facts.datacenter, isAll: name === all && pagesOfAll.includes(rest) });
  for (const { pattern, names, file, ...extra } of routes) {
    const match = pattern.exec(rest);
    if (!match) continue;
    const values = Object.fromEntries(names.map((name, i) => [name, match[i + 1].split('/').map(decode).join('/')]));
    return { ...extra, file, rest, values: { ...values, ...peer ? { peer } : {} }, query };
  }
  return { file: 'missing', values: { why: 'address', name: decode(parts.at(-1) || parts.at(-2) || '') }, query };
}

/** Goes to an address. */
export function go(to, { isReplaced = false } = {}) {
  settle();
  const url = new URL(to, document.baseURI);
  if (url.href === location.href) return;
  history[isReplaced ? 'replaceState' : 'pushState'](null, '', url);
  onChange();
}

/** Changes the query of this page without a new entry in the history: filters and sorting live there. */
export function keep(values) {
  for (const [name, value] of Object.entries(values)) {
    if (value) query.set(name, value);
    else query.delete(name);
  }
  // Browsers allow only some changes a second, and people type faster.
  clearTimeout(timer);
  timer = setTimeout(settle, 200);
}

/** A value of the query of this page; empty if it has none. */
export const kept = name => query.get(name) ?? '';

/** The whole query of this page. */
export const allKept = () => String(query);

let timer = 0;

/** Brings the address up to date before the page is left. */
function settle() {
  if (!timer) return;
  clearTimeout(timer);
  timer = 0;
  const url = new URL(location.href);
  url.search = query;
  history.replaceState(null, '', url);
}

/** Begins to follow links and the buttons of the browser. */
export function start(changed) {
  onChange = changed;
  addEventListener('popstate', () => { clearTimeout(timer); timer = 0; changed(); });
  addEventListener('pagehide', settle);
  addEventListener('click', event => {
    const anchor = event.target instanceof Element ? event.target.closest('a[href]') : null;
    if (!anchor || event.defaultPrevented || event.button || event.ctrlKey || event.metaKey || event.shiftKey || anchor.target || anchor.hasAttribute('download')) return;
    const url = new URL(anchor.href);
    if (url.origin !== ui.origin || !url.pathname.startsWith(ui.pathname)) return;
    event.preventDefault();
    go(url.href);
  });
  changed();
}
