// Prepared queries.
import { del, get, post, put } from '../core/api.js';
import { editor } from '../core/code.js';
import { attempt, confirm, show } from '../core/dialog.js';
import { html } from '../core/html.js';
import { empty, filterBox, filtered, Reading, readList, toService } from '../core/parts.js';
import { redraw as drawAgain } from '../core/store.js';
import { actionColumn, column, Table } from '../core/table.js';

const template = { Name: 'web', Service: { Service: 'web', Failover: { NearestN: 2 } } };
let list, result;

const failover = ({ NearestN: nearest, Datacenters: names, Targets: targets }) =>
  [...nearest ? [`the nearest ${nearest}`] : [], ...names ?? [], ...(targets ?? []).map(each => each.Peer ? `peer ${each.Peer}` : each.Datacenter)].join(', ') || '-';

/** A token that this person may not read is not written back as its placeholder. */
function edit({ ID: id, CreateIndex, ModifyIndex, ...query }) {
  const hasHiddenToken = query.Token === '<hidden>';
  let text = JSON.stringify(hasHiddenToken ? { ...query, Token: '' } : query, null, 2);
  const field = editor({ text, language: 'json', label: 'Definition', changed: next => { text = next; } });
  const save = () => attempt(() => id ? put(`query/${id}`, text) : post('query', text), 'The query is saved.');
  return show(id ? 'Change the query' : 'New query', close => html`${hasHiddenToken ? html`<p class="banner">It has a token that you may not read. Saving removes it, unless you enter it again.</p>` : ''}${field}
    <footer><button type="button" @click=${() => close()}>Cancel</button><button type="button" class="main" @click=${async () => await save() && close()}>Save</button></footer>`, { isWide: true });
}

async function remove({ ID: id, Name: name }) {
  if (await confirm({ title: `Delete ${name || id}?`, action: 'Delete', request: ['DELETE', `query/${id}`], text: 'Its name is no longer found, by HTTP and by DNS.' })) await attempt(() => del(`query/${id}`), 'The query is deleted.');
}

function buttons({ query }) {
  const ask = verb => () => { result = new Reading(() => get(`query/${encodeURIComponent(query.Name || query.ID)}/${verb}`), drawAgain); };
  const actions = { Run: ask('execute'), Explain: ask('explain'), Edit: () => edit(query), Delete: () => remove(query) };
  return Object.entries(actions).map(([title, run]) => html` <button type="button" class="small" @click=${run}>${title}</button>`);
}

const rowOf = query => ({ query, name: query.Name || query.ID, service: query.Service.Service, failover: failover(query.Service.Failover ?? {}) });

const table = new Table({
  label: 'Prepared queries', key: 'name',
  columns: [column('name', 'Name', 110, 1), column('service', 'Service', 110, 1, row => toService(row.service)), column('failover', 'Failover', 180, 1), actionColumn(220, buttons)],
});

export const page = {
  topics: () => ['queries'],
  title: () => ({ name: 'Prepared queries' }),
  enter: place => { result = null; list = readList(place, 'query', rowOf, 'query'); },
  view: place => html`<div class="title"><h1>Prepared queries</h1>${filterBox(place, { hint: 'name or service' })}<span class="gap"></span><button type="button" class="main" @click=${() => edit(template)}>New query</button></div>
    ${list.follow(place.topic('queries')).view('queries', found => found.length ? filtered(table, found, ['name', 'service'], 'query') : empty('There are no prepared queries.', '', 'query'))}${list.value?.notice}
    ${result ? html`<section class="card"><h2>Answer</h2>${result.view('the answer', found => html`<pre class="output" tabindex="0">${JSON.stringify(found, null, 2)}</pre>`)}</section>` : ''}`,
};
