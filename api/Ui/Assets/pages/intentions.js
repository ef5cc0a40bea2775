// May A talk to B, and what decides?
import { get } from '../core/api.js';
import { filter } from '../core/filter.js';
import { count } from '../core/format.js';
import { html } from '../core/html.js';
import { empty, failed, filterBox, noMatch, readList, toService } from '../core/parts.js';
import { keep, link, linkWith } from '../core/router.js';
import { column, numberColumn, Table } from '../core/table.js';

let list;
let asked = { source: '', destination: '' };
let verdict = null;

async function ask(place) {
  const { source, destination } = asked;
  if (!source || !destination) { verdict = null; return place.redraw(); }
  try {
    const [{ Allowed: isAllowed }, matches, explained] = await Promise.all([
      get(`connect/intentions/check?${new URLSearchParams({ source, destination })}`, { signal: place.signal }),
      get(`connect/intentions/match?by=destination&name=${encodeURIComponent(destination)}`, { signal: place.signal }),
      get(`internal/mesh/explain?${new URLSearchParams({ source, destination })}`, { signal: place.signal }).catch(() => ({}))]);
    const [rule, ...others] = (matches[destination] ?? []).filter(each => !each.SourcePeer && (each.SourceName === source || each.SourceName === '*'));
    verdict = { source, destination, isAllowed, rule, others, explained };
  } catch (failure) {
    verdict = { failure };
  }
  place.redraw();
}

const ruleText = rule => `${rule.SourceName} -> ${rule.DestinationName} (${rule.Action || count(rule.Permissions.length, 'permission')})`;

/** What happens to the calls comes first: an allowed one can still fail. */
const happening = ({ Verdict: kind, Summary: summary, Obstacles: obstacles }) => summary && html`
  <div class=${`banner ${{ well: 'ok', failing: 'bad' }[kind] ?? ''}`} role="status"><b>${summary}</b>
    ${obstacles?.filter(text => !summary.includes(text)).map(text => html`<p>${text}</p>`)}</div>`;

const answer = () => !verdict ? '' : verdict.failure ? failed(verdict.failure) : html`${happening(verdict.explained)}
  <p class=${verdict.explained.Summary ? '' : `banner ${verdict.isAllowed ? 'ok' : 'bad'}`} role="status">
  <b>${verdict.isAllowed ? 'Allowed' : 'Denied'}</b> ${verdict.rule ? html`by ${ruleText(verdict.rule)}${verdict.rule.Permissions?.length ? ': it depends on the request' : ''}` : 'by the default'}
  ${verdict.isAllowed ? '' : html`<a class="button" href=${linkWith({ source: verdict.source, destination: verdict.destination }, 'intentions', 'create')}>Allow</a>`}</p>
  ${verdict.others.length ? html`<p class="dim">These match, too, but come later: ${verdict.others.map(ruleText).join(', ')}</p>` : ''}`;

/** The address of one intention, as Consul's UI has it. */
const toIntention = each => `${link('intentions')}/${[each.SourcePeer ? 'peer' : 'default', each.SourcePeer ?? '', each.SourceNS, each.SourceName, 'default', each.DestinationNS, each.DestinationName].filter((part, i) => i !== 1 || part).map(encodeURIComponent).join(':')}`;

/** An intention as a row of the table. */
export const intentionRow = each => ({ ...each, id: toIntention(each), source: each.SourceName, destination: each.DestinationName, action: each.Action || 'by request' });

const party = (name, peer) => html`${name === '*' ? 'every service' : toService(name, { peer })} ${peer ? html`<span class="tag peer">${peer}</span>` : ''}`;

export const table = new Table({
  label: 'Intentions', key: 'id', open: row => row.id,
  columns: [column('source', 'Source', 100, 1, row => party(row.source, row.SourcePeer)),
    column('action', 'Action', 96, 0, row => html`<a class=${row.Action === 'deny' ? 'bad' : 'ok'} href=${row.id}>${row.Action || count(row.Permissions.length, 'permission')}</a>`),
    column('destination', 'Destination', 100, 1, row => party(row.destination)), column('Description', 'Description', 120, 2), numberColumn('Precedence', 'Precedence', 88)],
});

const mostInMatrix = 40;

/** Sources down, destinations across. */
function matrix(found) {
  const sourceOf = each => each.SourcePeer ? `${each.source} of ${each.SourcePeer}` : each.source;
  const rows = Map.groupBy(found, sourceOf), columns = [...new Set(found.map(each => each.destination))].sort();
  if (Math.max(rows.size, columns.length) > mostInMatrix) return html`<p class="empty">The matrix shows ${mostInMatrix} services each way. Filter the list.</p>`;
  const cell = each => each ? html`<td class=${each.Action === 'deny' ? 'bad' : 'ok'}><a href=${toIntention(each)}>${each.action}</a></td>` : html`<td></td>`;
  return html`<div class="scroll"><table class="plain-table matrix"><thead><tr><td class="dim">from / to</td>${columns.map(name => html`<th scope="col">${name}</th>`)}</tr></thead><tbody>
    ${[...rows.keys()].sort().map(source => html`<tr><th scope="row">${source}</th>${columns.map(name => cell(rows.get(source).find(each => each.destination === name)))}</tr>`)}</tbody></table></div>`;
}

export const page = {
  isFull: true,
  topics: () => ['intentions'],
  title: () => ({ name: 'Intentions' }),
  enter: place => { verdict = null; list = readList(place, 'connect/intentions', intentionRow, 'intention'); },
  view: place => {
    list.follow(place.topic('intentions'));
    const isMatrix = place.query.has('matrix');
    const box = name => html`<input aria-label=${name} placeholder=${name} .value=${asked[name]} @change=${event => { asked[name] = event.target.value.trim(); ask(place); }}>`;
    return html`<div class="title"><h1>Intentions</h1><span class="gap"></span><a class="button main" href=${link('intentions', 'create')}>New intention</a></div>
      <section class="card"><h2>Can one service call another?</h2><div class="call">${box('source')} -> ${box('destination')}
        <button type="button" @click=${() => ask(place)}>Ask</button></div>${answer()}</section>
      <div class="title">${filterBox(place, { hint: 'words, action:deny' })}<button type="button" class="small" aria-pressed=${String(isMatrix)} @click=${() => { keep({ matrix: isMatrix ? '' : '1' }); place.redraw(); }}>Matrix</button></div>
      ${list.view('intentions', all => {
        const found = all.filter(filter(place.query.get('filter') ?? '', ['source', 'destination', 'action', 'Description']));
        if (isMatrix && found.length) return matrix(found);
        return found.length ? table.set(found) : all.length ? noMatch('intention') : empty('There are no intentions: the default decides for all.', 'praetor intention create -allow web db', 'intention');
      })}${list.value?.notice}`;
  },
};
