// How is a service called in DNS, and what does this agent answer now?
import { datacenter, facts, read } from '../core/api.js';
import { copyButton } from '../core/dialog.js';
import { count, span } from '../core/format.js';
import { html } from '../core/html.js';
import { status } from '../core/icons.js';
import { Reading, toNode } from '../core/parts.js';

const domain = facts.domain.replace(/\.$/, '');
const types = ['SRV', 'A', 'AAAA', 'TXT', 'ANY'];
const mostTags = 8, mostLines = 200;

/** What is asked; another page begins anew. */
let box = { signal: null };

const resolve = (name, type, signal) => read(`internal/ui/resolve?${new URLSearchParams({ name, type })}`, { signal });

function ask(place, name, type) {
  Object.assign(box, { name, type, answer: new Reading(() => resolve(name, type, place.signal), place.redraw) });
  place.redraw();
}

/** The usual name of a service, as this agent would be asked for it. */
export const dnsName = ({ name, peer }) => `${name}.service.${peer ? `${peer}.peer.` : datacenter.isLocal ? '' : `${datacenter.name}.`}${domain}`;

function begin({ values: { name, peer }, signal, redraw }) {
  const first = { name: dnsName({ name, peer }), type: 'SRV' };
  box = {
    signal, ...first, rows: null,
    answer: new Reading(() => resolve(first.name, first.type, signal), redraw),
    virtual: facts.connectEnabled ? new Reading(() => resolve(`${name}.virtual.${domain}`, 'A', signal), redraw) : null,
  };
}

/** Every name with what it stands for, and the type to ask for. */
function namesOf({ name, peer }, rows) {
  if (peer) return [[`${name}.service.${peer}.peer.${domain}`, `healthy instances of the peer ${peer}`], [`${name}.virtual.${peer}.${domain}`, 'its address in the mesh', 'A']];
  // A tag can hold what nobody writes in a name.
  const tags = [...new Set(rows.flatMap(row => row.tags ?? []))].filter(tag => /^[\w-]{1,63}$/.test(tag));
  const address = box.virtual?.value?.value.answers[0]?.split(' ').at(-1);
  return [
    [`${name}.service.${domain}`, 'healthy instances'],
    [`${name}.service.${datacenter.name}.${domain}`, 'the same, from any datacenter'],
    [`_${name}._tcp.service.${domain}`, 'for questions of type SRV, which tell ports, too', 'SRV'],
    ...tags.slice(0, mostTags).map(tag => [`${tag}.${name}.service.${domain}`, `those with the tag ${tag}`]),
    ...facts.connectEnabled ? [[`${name}.connect.${domain}`, 'its endpoints in the mesh'], [`${name}.virtual.${domain}`, address ? `one address for all instances: ${address}` : 'its address in the mesh; it has none yet', 'A'], [`${name}.ingress.${domain}`, 'ingress gateways that route to it']] : [],
  ];
}

const reasons = {
  critical: ({ check }) => `critical: ${check}`,
  warning: ({ check }) => `not passing, and only_passing is set: ${check}`,
  tag: () => 'lacks the tag',
  port: () => 'lacks the port',
  hidden: () => 'the DNS token of this agent may not read it',
};

const omitted = ({ omitted: list, omittedCount: total }) => total
  ? html`<h3>Left out: ${count(total, 'instance')}</h3><ul class="list">${list.map(each => html`<li>${status({ critical: 'critical', warning: 'warning' }[each.reason] ?? 'left')} ${toNode(each.node)} ${each.id} <span class="why">${reasons[each.reason](each)}</span></li>`)}</ul>
    ${total > list.length ? html`<p class="dim">These are the first ${list.length}.</p>` : ''}` : '';

const meaning = ({ code, answers, ttl }) => answers.length ? `${count(answers.length, 'record')}. ${ttl ? `Clients keep them for ${span(ttl)}.` : 'Clients ask again each time.'}`
  : { NOERROR: 'The name exists, but has no record of this type.', NXDOMAIN: 'Nothing healthy has this name.', SERVFAIL: 'The agent cannot tell now.', REFUSED: `The name is not in ${domain}, and the agent has no recursors.` }[code] ?? '';

const lines = list => html`<ul class="output records mono" tabindex="0">${list.slice(0, mostLines).map(line => html`<li>${line}</li>`)}</ul>${list.length > mostLines ? html`<p class="dim">The first ${mostLines} of ${count(list.length, 'record')}.</p>` : ''}`;

const shownAnswer = ({ value: found, isFiltered }) => found.recursors
  ? html`<p>The agent passes this question on to its recursors. This page does not ask them.</p>`
  : html`<p><b class=${found.answers.length ? 'ok' : 'bad'}>${found.code}</b> ${meaning(found)} <span class="dim">${found.flags.length ? `Flags: ${found.flags.join(' ')}` : ''}</span></p>
    ${found.answers.length ? lines(found.answers) : ''}
    ${found.additional.length ? html`<details><summary>${count(found.additional.length, 'additional record')}</summary>${lines(found.additional)}</details>` : ''}
    ${found.hosts.length ? html`<p>The addresses of ${found.hosts.join(', ')} come from the recursors, which this page does not ask.</p>` : ''}
    ${isFiltered ? html`<p class="warn">Something is hidden from your token, or from that of DNS.</p>` : ''}
    ${omitted(found)}`;

/** The part of the service page. */
export function dns(place, rows) {
  if (box.signal !== place.signal) begin(place);
  // The answer follows the instances.
  if (box.rows && box.rows !== rows) box.answer.start();
  box.rows = rows;
  return html`<div class="pair"><section class="card"><h2>Names</h2><ul class="list names">${namesOf(place.values, rows).map(([name, what, type]) => html`<li><div class="why"><code title=${name}>${name}</code><br>${what}</div>
      <button type="button" class="small" title=${`Ask for ${name}`} @click=${() => ask(place, name, type ?? box.type)}>Ask</button>${copyButton(name)}</li>`)}</ul></section>
    <section class="card"><h2>What ${datacenter.isLocal ? 'this agent' : `a server of ${datacenter.name}`} answers now</h2>
      <div class="title"><input class="mono" size="40" aria-label="Name" .value=${box.name} @change=${event => ask(place, event.target.value.trim(), box.type)}>
        <select aria-label="Type" @change=${event => ask(place, box.name, event.target.value)}>${types.map(type => html`<option .selected=${type === box.type}>${type}</option>`)}</select></div>
      ${box.answer.view('the answer', shownAnswer)}</section></div>`;
}
