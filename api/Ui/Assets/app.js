// The shell around the pages: header, menu, one page at a time.
import { datacenter, facts, get, local, token } from './core/api.js';
import { banners, isTroubled } from './core/banners.js';
import { span } from './core/format.js';
import { html, render } from './core/html.js';
import { rank } from './core/icons.js';
import { bind, listed, options as keyOptions } from './core/keys.js';
import { palette } from './core/palette.js';
import { all, current, go, pagesOfAll, route, start, toPage } from './core/router.js';
import { copy, say, show } from './core/dialog.js';
import { apply as applySettings, settings } from './core/settings.js';
import { signIn } from './core/signin.js';
import { connection, display, need, open, pause, topic } from './core/store.js';

// path below the datacenter, file in pages/. Consul's addresses come first in each group.
route('', 'overview');
route('overview', 'overview');
route('overview/catalog-health', 'overview');
route('overview/license', 'overview');
route('overview/server-status', 'operator');
route('services', 'services');
route('services/:name/instances/:node/:id', 'instance');
route('services/:name/instances/:node/:id/:tab', 'instance');
for (const tab of ['instances', 'intentions', 'topology', 'services', 'upstreams', 'routing', 'proxies', 'tags', 'checks', 'dns', 'changes']) route(`services/:name/${tab}`, 'service', { tab });
route('services/:name/intentions/*id', 'service', { tab: 'intentions' });
route('services/:name', 'service');
route('services/:name/:node/:id', 'instance');
route('nodes', 'nodes');
route('nodes/:name', 'node');
route('nodes/:name/:tab', 'node');
route('kv', 'kv');
route('kv/create', 'key', { isNew: true });
route('kv/*key/edit', 'key');
route('kv/*folder/create', 'key', { isNew: true });
route('kv/*folder', 'kv');
route('key', 'key');
route('locks', 'locks');
route('events', 'events');
route('changes', 'changes');
route('intentions', 'intentions');
route('intentions/create', 'intention', { isNew: true });
route('intentions/*id', 'intention');
route('config', 'config');
route('config/:kind/:name', 'entry');
route('config/:kind', 'config');
route('routing-config/:service', 'config');
route('gateways', 'gateways');
route('map', 'map');
route('peers', 'peers');
route('peers/:name', 'peer');
route('peers/:name/:tab', 'peer');
route('acls', 'access');
route('acls/bootstrap', 'bootstrap');
route('acls/explain', 'explain');
route('acls/:list', 'access');
route('acls/:list/create', 'grant', { isNew: true });
route('acls/:list/:id', 'grant');
route('acls/:list/:id/:tab', 'grant');
route('queries', 'queries');
for (const path of ['namespaces', 'namespaces/*name', 'partitions', 'partitions/*name']) route(path, 'missing', { scope: 'scope' });
route('operator', 'operator');
route('agent', 'agent');
route('api', 'explorer');

const ofMesh = [['Map', 'map', 'm'], ['Intentions', 'intentions', 'i'], ['Config entries', 'config', 'c'], ['Gateways', 'gateways', '']];
const menu = [
  { name: 'state', items: [['Overview', '', 'o'], ['Services', 'services', 's'], ['Nodes', 'nodes', 'n'], ['Key/Value', 'kv', 'k'], ['Locks', 'locks', 'l'], ['Events', 'events', 'e']] },
  { name: 'mesh', items: [...facts.connectEnabled ? ofMesh : [], ['Peers', 'peers', 'p']] },
  { name: 'rest', items: [...facts.aclsEnabled ? [['Access', 'acls', 'a']] : [], ['Operator', 'operator', 'r'], ['Agent', 'agent', ''], ['API', 'api', ''], ['Settings', '../settings', '']] },
].filter(group => group.items.length);

const main = document.getElementById('main');
/** Pages that the menu does not show belong to one that it shows. */
const owners = { key: 'kv', changes: '', overview: '', queries: 'api', 'routing-config': 'config' };

let identity = null;
let place = {};
let page = null;
let unbind = () => {};
/** Aborted when the page is left: its requests end. */
let leaving = new AbortController();
/** What was last said to readers of the screen, and when. */
let spoken = { bad: 0, at: 0 };

const liveText = ({ state, since }) => {
  if (display.isPaused) return 'paused';
  return state === 'live' || !topic('cluster').isKnown ? state : `${state}, data is ${span((Date.now() - since) / 1000)} old`;
};

/** Another datacenter keeps the page and its filter. */
function choose(name) {
  const { rest = '', query } = place, [list] = rest.split('/');
  const path = name !== all && !place.values.peer ? rest : pagesOfAll.includes(list) ? list : '';
  go(`${encodeURIComponent(name)}/${path}${path === rest && query.size ? `?${query}` : ''}`);
}

/** Warns ten minutes before the token ends. */
function expiry() {
  const left = (Date.parse(identity?.ExpirationTime) - Date.now()) / 1000;
  return left < 600 ? html` <b class="warn">${left > 0 ? `expires in ${span(left)}` : 'has expired'}</b>` : '';
}

function drawHeader() {
  render(html`
    <button type="button" class="plain" aria-label="Menu" title="Menu  [" @click=${fold}>&#9776;</button>
    <a class="brand" href=${toPage('')}><svg viewBox="0 0 16 16" aria-hidden="true"><rect width="16" height="16" rx="3" fill="currentColor"/><path d="M5 13V3h4a3 3 0 0 1 0 6.500H5" fill="none" stroke="var(--bg)" stroke-width="2"/></svg> praetor</a>
    ${datacenter.known.length > 1
    ? html`<select aria-label="Datacenter" @change=${event => choose(event.target.value)}>
        ${[...datacenter.known, all].map(name => html`<option .selected=${name === (datacenter.isAll ? all : datacenter.name)} value=${name}>${name === all ? 'All datacenters' : name}</option>`)}</select>`
    : html`<span class="dim">${datacenter.name}</span>`}
    <button type="button" class="find" @click=${() => palette()}><span>Find <span class="long">anything</span></span><kbd>Ctrl K</kbd></button>
    <button type="button" class=${`plain live ${display.isPaused ? 'paused' : connection().state}`} title="Pause or resume  ." @click=${() => pause()}>${liveText(connection())} <span class="dim long">${datacenter.isAll || !topic('cluster').value ? '' : `#${topic('cluster').value.index}`}</span></button>
    ${facts.aclsEnabled ? html`<button type="button" class="plain" title=${identity?.Description} @click=${() => signIn(identity)}>${
      identity ? identity.Description || identity.AccessorID.slice(0, 8) : 'Sign in'}${expiry()}</button>` : ''}`,
  document.querySelector('header.top'));
}

function drawMenu() {
  const part = place.rest?.split('/')[0], here = place.file === 'settings' ? '../settings' : owners[part] ?? part;
  render(menu.map((group, i) => html`${i ? html`<hr>` : ''}${group.items.map(([title, path, key]) =>
    html`<a href=${path === '../settings' ? 'settings' : toPage(path)} aria-current=${here === path && 'page'} title=${key ? `g ${key}` : null}>${title}</a>`)}`), document.querySelector('nav.menu'));
}

function fold() {
  document.body.classList.toggle(matchMedia('(max-width: 900px)').matches ? 'unfolded' : 'folded');
}

/** The tab's title and icon tell the worst status of what the page is about. */
function drawTitle() {
  const { name = '', status = 'passing', bad = 0 } = page?.title?.(place, view()) ?? {};
  if (bad !== spoken.bad && Date.now() - spoken.at > 10_000) {
    spoken = { bad, at: Date.now() };
    document.getElementById('summary').textContent = `${name || 'Overview'}: ${bad ? `${bad} critical` : 'nothing is critical'}`;
  }
  document.title = `${bad ? `(${bad}) ` : ''}${[name, datacenter.isAll ? 'all' : datacenter.name, 'praetor'].filter(Boolean).join(' - ')}`;
  const colour = rank(status) <= rank('critical') ? '#bf1f2a' : status === 'warning' ? '#8a5600' : '#0a58ca';
  const icon = document.querySelector('link[rel=icon]');
  const drawn = `data:image/svg+xml,${encodeURIComponent(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="3" fill="${colour}"/><path d="M5 13V3h4a3 3 0 0 1 0 6.5H5" fill="none" stroke="#fff" stroke-width="2"/></svg>`)}`;
  if (icon.href !== drawn) icon.href = drawn;
}

/** What a page gets: rows of its topics by name, values of its address, and ways to ask and to draw again. */
const view = () => ({ ...place, topic, signal: leaving.signal, redraw: draw, subscribe });

function draw() {
  if (!page) return;
  drawHeader();
  drawTitle();
  try {
    render(html`<div class=${page.isFull ? 'page full' : 'page'}>${banners(place.file)}${page.view(view())}</div>`, main);
  } catch (failure) {
    console.error(failure);
    render(html`<div class="page"><h1>This page failed</h1><pre class="output">${failure.stack ?? failure}</pre></div>`, main);
  }
}

/** A datacenter that this one does not know has no pages. */
async function find() {
  const found = current();
  if (!datacenter.isAll && datacenter.known.includes(datacenter.name)) return found;
  await learn();
  if (datacenter.known.includes(datacenter.name)) return found;
  const { name } = datacenter;
  datacenter.name = facts.datacenter;
  return { file: 'missing', values: { why: 'datacenter', name, known: datacenter.known }, query: found.query };
}

async function move() {
  const isFirst = !place.file;
  // The old page must not be drawn with the address of the new one.
  page = null;
  unbind();
  main.setAttribute('aria-busy', 'true');
  leaving.abort();
  leaving = new AbortController();
  document.body.classList.remove('unfolded');
  const { signal } = leaving;
  const found = await find();
  if (signal.aborted) return;
  place = found;
  drawMenu();
  let loaded;
  try {
    loaded = await import(`./pages/${place.file}.js`);
  } catch (failure) {
    // A newer agent serves its files at another address.
    console.warn(failure);
    main.removeAttribute('aria-busy');
    return render(html`<div class="page"><h1>This page could not be loaded</h1><p>The agent does not answer, or is another version than before.</p><p><button type="button" @click=${() => location.reload()}>Load it again</button></p></div>`, main);
  }
  if (signal.aborted) return;
  page = loaded.page;
  unbind = page.keys ? bind('page', page.keys(view())) : () => {};
  subscribe();
  main.scrollTop = 0;
  page.enter?.(view());
  draw();
  main.removeAttribute('aria-busy');
  // The keyboard goes on where the new page begins.
  if (!isFirst) (main.querySelector('[autofocus]') ?? main).focus({ preventScroll: true });
}

const subscribe = () => page && need(['cluster', ...page.topics?.(view()) ?? []]);

/** Datacenters come and go while a page is open. Their order stays, so that the page does not jump. */
async function learn() {
  const names = await get('catalog/datacenters').catch(() => datacenter.known);
  datacenter.known = [...new Set([...datacenter.known.filter(name => names.includes(name) || name === datacenter.name), ...names])];
  subscribe();
  drawHeader();
}

async function identify() {
  identity = token.secret ? await get(local('acl/token/self')).catch(() => null) : null;
  drawHeader();
}

/** Rows are read by the keyboard from anywhere on the page. */
function toRows(key) {
  const rows = main.querySelector('.table');
  rows?.focus();
  rows?.dispatchEvent(new KeyboardEvent('keydown', { key }));
}

token.onUnknown = () => signIn(null, 'This token does not exist any longer.');
applySettings();
keyOptions.hasLetters = settings.hasLetters;
bind('everywhere', {
  'Ctrl K': ['find anything', () => palette()],
  '/': ['filter the list', () => main.querySelector('input[type=search]')?.focus()],
  '[': ['fold the menu', fold],
  '.': ['pause or resume', () => { pause(); draw(); }],
  'j': ['next row', () => toRows('j')],
  'k': ['row before', () => toRows('k')],
  'x': ['select the row for actions in Ctrl K', () => toRows('x')],
  'c': ['copy the name of what is shown', async () => { const name = page?.title(place, view()).name; if (name) { await copy(name); say(`Copied: ${name}`); } }],
  'u': ['one level up', () => go(`${location.pathname.replace(/[^/]+\/?$/, '')}`)],
  '?': ['show all keys', () => show('Keys', close => html`<div class="scroll"><table class="plain-table">${listed().map(({ keys, text }) => html`<tr><td><kbd>${keys}</kbd></td><td>${text}</td></tr>`)}</table></div>
    <footer><button type="button" autofocus @click=${() => close()}>Close</button></footer>`)],
  ...Object.fromEntries(menu.flatMap(group => group.items).filter(item => item[2]).map(([title, path, key]) => [`g ${key}`, [`go to ${title}`, () => go(toPage(path))]])),
});
open(draw);
token.onChange(() => { identify(); move(); });
if (settings.start && location.href === document.baseURI) go(toPage(settings.start), { isReplaced: true });
start(move);
identify();
learn();
setInterval(learn, 60_000);
setInterval(() => { if (isTroubled()) draw(); }, 1000);
// Ages go on while nothing changes.
setInterval(() => { if (!document.hidden) draw(); }, 10_000);
