// One intention. It is a part of the config entry of its destination, which is written as a whole.
import { del, get, ofPrimary, put } from '../core/api.js';
import { editor } from '../core/code.js';
import { Edit, orMissing } from '../core/conflict.js';
import { attempt, command, confirm } from '../core/dialog.js';
import { html } from '../core/html.js';
import { failed, waiting } from '../core/parts.js';
import { go, link } from '../core/router.js';
import { permissions } from './permissions.js';

let state = {};

/** default:default:web:default:default:db, or peer:east:default:web:default:default:db. */
function partsOf(id) {
  const parts = id.split(':').map(decodeURIComponent);
  return parts[0] === 'peer' ? { peer: parts[1], source: parts[3], destination: parts[6] } : { peer: '', source: parts[2], destination: parts[5] };
}

const path = destination => `config/service-intentions/${encodeURIComponent(destination)}`;
const isSame = (each, { source, peer }) => each.Name === source && (each.Peer ?? '') === peer;

/** The fields of a source that the form edits. */
const fieldsOf = ({ Action = '', Description = '', Permissions = [] }) =>
  ({ Description, Rule: Permissions.length ? Permissions : Action });

/** Changes of the entry's other sources are no conflict. */
function versionOf(entry, names) {
  const source = entry?.Sources?.find(each => isSame(each, names));
  return { index: source ? entry.ModifyIndex : 0, value: source ? fieldsOf(source) : null };
}

/** The fields as the form keeps them. */
const formOf = ({ Description: description, Rule: rule }) => Array.isArray(rule)
  ? { description, isByRequest: true, action: '', permissions: JSON.stringify(rule, null, 2) }
  : { description, isByRequest: false, action: rule, permissions: '[]' };

async function load(place) {
  const { query, values, isNew } = place;
  state = { names: isNew ? { source: query.get('source') ?? '', destination: query.get('destination') ?? '', peer: '' } : partsOf(values.id), action: 'allow', description: '', permissions: '[]', isByRequest: false };
  if (!isNew || state.names.destination) {
    try {
      // The address of an old intention is its ID.
      if (!state.names.destination) state.names = await get(`connect/intentions/${encodeURIComponent(values.id)}`, { signal: place.signal }).then(old => ({ peer: '', source: old.SourceName, destination: old.DestinationName }));
      state.entry = await get(ofPrimary(path(state.names.destination)), { signal: place.signal });
      const { value } = versionOf(state.entry, state.names);
      if (value) Object.assign(state, formOf(value), { isKnown: true });
    } catch (failure) {
      if (failure.status !== 404 || !state.names.destination) state.failure = failure;
    }
  }
  // The editor of the page before may still report.
  const own = state;
  state.edit = new Edit('This intention', versionOf(state.entry, state.names), async () => {
    // A destination that was typed can have intentions already.
    own.entry = await orMissing(get(ofPrimary(path(own.names.destination))));
    return versionOf(own.entry, own.names);
  });
  state.editor = editor({ text: state.permissions, language: 'json', label: 'Permissions', changed: text => { own.permissions = text; place.redraw(); } });
  state.isRead = true;
  place.redraw();
}

/** The entry with this source changed, added or, without one, removed. All others stay as they are. */
function changed(source) {
  const { Sources: sources, ...rest } = state.entry ?? { Kind: 'service-intentions', Name: state.names.destination };
  const others = (sources ?? []).filter(each => !isSame(each, state.names)).map(({ LegacyID, LegacyMeta, LegacyCreateTime, LegacyUpdateTime, Precedence, ...each }) => each);
  const { CreateIndex, ModifyIndex, Hash, ...entry } = rest;
  return { ...entry, Sources: source ? [...others, source] : others };
}

const sourceOf = () => ({
  Name: state.names.source, ...state.names.peer ? { Peer: state.names.peer } : {}, ...state.description ? { Description: state.description } : {},
  ...state.isByRequest ? { Permissions: JSON.parse(state.permissions) } : { Action: state.action },
});

/** Writes the source as the form has it, or removes it. */
async function write(place, isKept, text) {
  const send = () => {
    const entry = changed(isKept && sourceOf()), query = `?cas=${state.entry?.ModifyIndex ?? 0}`;
    return entry.Sources.length ? put(`config${query}`, entry) : del(path(state.names.destination) + query);
  };
  if (await attempt(() => isKept ? state.edit.save(send) : state.edit.remove(send), text)) go(link('intentions'));
  else place.redraw();
}

const conflict = place => state.edit.view(() => fieldsOf(sourceOf()), value => {
  Object.assign(state, formOf(value));
  state.editor.replace(state.permissions);
}, place.redraw);

/** Names the callers that a denial would cut off, as far as the mesh knows them. A wildcard leaves those with an intention of their own. */
async function save(place) {
  const { source, peer, destination } = state.names;
  const isDenial = state.action === 'deny' && !state.isByRequest && !peer;
  const callers = (isDenial && await get(`internal/ui/service-topology/${encodeURIComponent(destination)}?kind=`).catch(() => false)).Downstreams?.filter(each => each.Intention.Allowed || each.Intention.HasPermissions) ?? [];
  const losing = callers.filter(each => source === '*' ? !each.Intention.HasExact : each.Name === source).map(each => each.Name);
  const text = `${losing.length} of ${callers.length} current callers lose access: ${losing.join(', ')}`;
  if (losing.length && !await confirm({ title: 'Deny these calls?', action: 'Deny', text })) return;
  await write(place, true, 'The intention is saved.');
}

async function remove(place) {
  const text = 'The next one that matches, or the default, then decides.';
  if (await confirm({ title: 'Delete this intention?', text, action: 'Delete' })) await write(place, false, 'The intention is deleted.');
}

export const page = {
  title: () => ({ name: 'Intention' }),
  enter: load,
  view: place => {
    if (!state.isRead) return waiting('the intention');
    if (state.failure) return failed(state.failure, () => load(place));
    const { names } = state, name = (key, label, hint = 'name or *') => html`<label>${label}<input .value=${names[key]} ?disabled=${state.isKnown} placeholder=${hint} @change=${event => { names[key] = event.target.value.trim(); place.redraw(); }}></label>`;
    const choice = (value, text) => html`<label><input type="radio" name="action" .checked=${(state.isByRequest ? 'request' : state.action) === value} @change=${() => { state.isByRequest = value === 'request'; if (!state.isByRequest) state.action = value; place.redraw(); }}>${text}</label>`;
    return html`<h1>${names.source && names.destination ? `${names.source} -> ${names.destination}` : 'New intention'}</h1>
      ${state.entry?.Sources?.some(each => each.LegacyID) && html`<p class="banner">Saving removes the IDs and meta of all intentions
        for ${state.entry.Name}. That matters only to programs that use these IDs.</p>`}
      <section class="card"><div class="fields">${name('source', 'Source')}${name('peer', 'Peer of the source', 'empty: this cluster')}${name('destination', 'Destination')}</div>
        <p>${choice('allow', 'Allow all calls')}${choice('deny', 'Deny all calls')}${choice('request', 'Decide by path, method, header or token')}</p>
        ${state.isByRequest ? html`${permissions(state.permissions, state.editor.replace)}<details><summary>All permissions as JSON</summary>${state.editor}</details>` : ''}
        <label>Description<input .value=${state.description} maxlength="512" @change=${event => { state.description = event.target.value; }}></label></section>
      ${state.isByRequest || state.entry?.Name !== names.destination ? '' : command('PUT', `config?cas=${state.entry?.ModifyIndex ?? 0}`, changed(sourceOf()))}
      ${conflict(place)}
      <p><button type="button" class="main" @click=${() => save(place)}>Save</button>
        ${state.isKnown ? html`<button type="button" class="danger" @click=${() => remove(place)}>Delete</button>` : ''}</p>`;
  },
};
