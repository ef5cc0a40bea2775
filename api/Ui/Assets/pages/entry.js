// One config entry, as text. The agent checks it with all others before it is written.
import { datacenter, del, facts, get, ofPrimary, post, put } from '../core/api.js';
import { code, editor } from '../core/code.js';
import { Edit, orMissing } from '../core/conflict.js';
import { attempt, command, confirm, show } from '../core/dialog.js';
import { difference } from '../core/diff.js';
import { fieldHelp } from '../core/fields.js';
import { html } from '../core/html.js';
import { failed, waiting } from '../core/parts.js';
import { go, link } from '../core/router.js';

const templates = {
  'service-defaults': { Protocol: 'http' }, 'proxy-defaults': { Config: { protocol: 'http' } }, 'service-splitter': { Splits: [{ Weight: 90, ServiceSubset: 'v1' }, { Weight: 10, ServiceSubset: 'v2' }] },
  'service-resolver': { DefaultSubset: 'v1', Subsets: { v1: { Filter: 'Service.Meta.version == v1' }, v2: { Filter: 'Service.Meta.version == v2' } } },
  'service-router': { Routes: [{ Match: { HTTP: { PathPrefix: '/api' } }, Destination: { Service: 'api' } }] }, 'service-intentions': { Sources: [{ Name: 'web', Action: 'allow' }] },
  'ingress-gateway': { Listeners: [{ Port: 8080, Protocol: 'http', Services: [{ Name: 'web', Hosts: ['web.example.com'] }] }] }, 'terminating-gateway': { Services: [{ Name: 'billing' }] },
  mesh: { TransparentProxy: { MeshDestinationsOnly: true } }, 'exported-services': { Name: 'default', Services: [{ Name: 'web', Consumers: [{ Peer: 'east' }] }] },
  'api-gateway': { Listeners: [{ Name: 'http', Port: 8080, Protocol: 'http' }] }, 'tcp-route': { Parents: [{ Name: 'gateway' }], Services: [{ Name: 'db' }] },
  'http-route': { Parents: [{ Name: 'gateway' }], Rules: [{ Matches: [{ Path: { Match: 'prefix', Value: '/' } }], Services: [{ Name: 'web' }] }] },
  'inline-certificate': { Certificate: '', PrivateKey: '' }, 'file-system-certificate': { Certificate: '/etc/tls/web.crt', PrivateKey: '/etc/tls/web.key' },
  'jwt-provider': { Issuer: 'login', JSONWebKeySet: { Local: { Filename: '/etc/keys.json' } } },
};
/** Made by the servers. */
const isReadOnly = kind => kind === 'bound-api-gateway';
let state = {};

const path = ({ values }) => `config/${values.kind}/${encodeURIComponent(values.name)}`;
const written = ({ CreateIndex, ModifyIndex, Hash, Status, ...entry }) => JSON.stringify(entry, null, 2);
const versionOf = entry => ({ index: entry?.ModifyIndex ?? 0, value: entry ? JSON.parse(written(entry)) : null });

async function load(place) {
  state = {};
  const { kind, name } = place.values;
  try {
    state.fields = await get(`internal/ui/fields?kind=${encodeURIComponent(kind)}`, { signal: place.signal });
    // While the primary is away, its copy can still be read.
    state.entry = await get(ofPrimary(path(place)), { signal: place.signal }).catch(failure => failure.status === 404 ? Promise.reject(failure) : get(path(place), { signal: place.signal }));
  } catch (failure) {
    if (failure.name === 'AbortError') return;
    if (failure.status !== 404) state.failure = failure;
    else if (place.query.has('new')) edit(place, JSON.stringify({ Kind: kind, ...kind === 'mesh' ? {} : { Name: kind === 'proxy-defaults' ? 'global' : name }, ...templates[kind] }, null, 2));
  }
  state.edit = new Edit('This entry', versionOf(state.entry), () => orMissing(get(ofPrimary(path(place)))).then(versionOf));
  state.isRead = true;
  place.redraw();
}

function edit(place, text = written(state.entry)) {
  Object.assign(state, { text, problems: [] });
  const own = state.editor = editor({
    text, language: 'config-entry', label: 'Config entry', save: () => save(place), help: before => fieldHelp(state.fields, before),
    changed: (next, problems) => {
      // An editor that was closed may still report.
      if (state.editor === own) Object.assign(state, { text: next, problems });
      place.redraw();
    },
  });
  place.redraw();
}

async function save(place) {
  // The API takes JSON only.
  if (!/^\s*\{/.test(state.text) && !await attempt(async () => state.editor.replace(written(await post('internal/ui/check?as=config-entry&convert', state.text))))) return;
  const { seen } = state.edit, before = seen.value ? written(seen.value) : '', target = index => `config?cas=${index}`;
  if (!await show('Write this entry?', close => html`${difference(before, state.text)}${command('PUT', target(seen.index), state.text)}
    ${datacenter.name === facts.primaryDatacenter ? '' : html`<p class="banner">It is written in the primary datacenter ${facts.primaryDatacenter}, and copied to all others.</p>`}<footer><button type="button" @click=${() => close(false)}>Continue editing</button><button type="button" class="main" autofocus @click=${() => close(true)}>Write</button></footer>`, { isWide: true })) return;
  if (!await attempt(() => state.edit.save(index => put(target(index), state.text)), 'The entry is saved.')) return place.redraw();
  const { Name: name = place.values.name } = JSON.parse(state.text);
  go(link('config', place.values.kind, name));
  load(place);
}

/** Errors of the graph, and the kind of entry that each names. Without a kind, it is any entry of that service. */
const mentions = [[/"(?<name>[^"]+)" (has (protocol )?"|uses (a )?protocol)/g, 'service-defaults'], [/"(?<name>[^"]+)" (does not have a subset|contains cross)/g, 'service-resolver'],
  [/Provider Name: (?<name>\S+)/g, 'jwt-provider'], [/intention name: (?<name>\S+)/g, 'service-intentions'], [/name "(?<name>[^"]+)", a "(?<kind>[\w-]+)"/g],
  [/chain "(?<name>[^"]+)"/g], [/(?<name>[\w-]+)\.default\.default\S* ->/g]];

/** A refusal with links to the entries that it names. They open in a new tab, so the edited text stays. */
const linked = text => html`<p><span class="warn">${text}</span> ${mentions.flatMap(([pattern, usual]) => [...text.matchAll(pattern)].map(({ groups: { name, kind = usual } }) =>
  html`<a target="_blank" href=${kind ? link('config', kind, name) : link('routing-config', name)}>${kind ?? 'entries'} of ${name}</a> `))}</p>`;

async function remove(place) {
  const { kind, name } = place.values, refused = failure => { state.refusal = failure.message; place.redraw(); throw failure; };
  const target = index => `${path(place)}?cas=${index}`, request = ['DELETE', target(state.edit.seen.index)];
  const text = 'Other entries may need it: then the agent refuses.';
  if (!await confirm({ title: `Delete ${kind} ${name}?`, text, action: 'Delete', request })) return;
  if (await attempt(() => state.edit.remove(index => del(target(index)).catch(refused)), 'The entry is deleted.')) go(link('config'));
  else if (state.edit.newer) load(place);
}

const conflict = place => state.edit.view(() => JSON.parse(state.text), value => state.editor.replace(written(value)), place.redraw);

/** What the servers say about a gateway or a route. */
const conditions = ({ Status: status }) => (status?.Conditions ?? []).map(each => html`<p class=${(each.Status === 'True') === (each.Type === 'Conflicted') ? 'banner' : 'dim'}>${each.Type}: ${each.Message}</p>`);

export const page = {
  title: ({ values }) => ({ name: `${values.kind} ${values.name}` }),
  enter: load,
  keys: place => ({ e: ['edit the entry', () => state.entry && !state.editor && edit(place)] }),
  view: place => {
    const { kind, name } = place.values;
    return html`<div class="title"><h1><a href=${link('config')}>Config entries</a> / ${kind} / ${name}</h1><span class="gap"></span>${state.entry && !state.editor && !isReadOnly(kind) ? html`<button type="button" class="main" @click=${() => edit(place)}>Edit</button>
        <button type="button" class="danger" @click=${() => remove(place)}>Delete</button>` : ''}</div>
      ${state.failure ? failed(state.failure, () => load(place)) : !state.isRead ? waiting('the entry')
        : state.editor ? html`${state.editor}${conflict(place)}
          <div class="title">${state.problems.map(problem => linked(`Line ${problem.line}: ${problem.text}`))}<span class="gap"></span>
          <button type="button" @click=${() => load(place)}>Cancel</button>
          <button type="button" class="main" @click=${() => save(place)}>Write</button></div>`
          : state.entry ? html`${state.refusal && linked(state.refusal)}${conditions(state.entry)}${code(written(state.entry))}` : html`<div class="empty"><p>There is no such entry.</p><a class="button" href="?new=1" @click=${event => { event.preventDefault(); place.query.set('new', '1'); load(place); }}>Create it</a></div>`}`;
  },
};
