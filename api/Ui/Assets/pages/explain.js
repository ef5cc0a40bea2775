// Why is this denied, and who may do it?
import { post } from '../core/api.js';
import { html } from '../core/html.js';
import { failed } from '../core/parts.js';
import { keep, link } from '../core/router.js';
import { addToPolicy } from './policy.js';

const resources = ['key', 'service', 'node', 'session', 'event', 'query', 'agent', 'intention', 'acl', 'operator', 'keyring', 'mesh', 'peering'];
const nameless = ['operator', 'acl', 'keyring', 'mesh', 'peering'];
/** The server ends a page after some work, also if it has found nobody yet. */
const enough = 50;
let state = {};

/** Asks about what the form says, and keeps the answer with its question: the form may change meanwhile. */
async function ask(place, request) {
  const { token, resource, access, segment } = state, question = { Resource: resource, Segment: segment, Access: access };
  let found;
  try { found = await request(question); } catch (failure) { if (failure.name === 'AbortError') return; found = { failure }; }
  state = { token, resource, access, segment, question, ...found };
  place.redraw();
}

const explain = place => ask(place, async question => ({ answer: await post('acl/explain', { ...state.token ? { AccessorID: state.token } : {}, ...question }, { signal: place.signal }) }));

const search = (place, known = [], after = '') => ask(place, async question => {
  const holders = [...known];
  let page;
  do {
    page = await post('acl/explain', { Who: true, After: after, ...question }, { signal: place.signal });
    holders.push(...page.Who);
    after = page.After;
  } while (after && holders.length < known.length + enough);
  return { holders, after, standard: page.Default };
});

const ruleText = rule => html`<code>${rule.Kind}${nameless.includes(rule.Kind) ? '' : ` "${rule.Label}"`} = ${rule.Level}</code> in policy ${rule.Policy.Name}${rule.Via?.length ? `, through ${rule.Via.join(', ')}` : ''}`;

/** Intentions are a part of the rule of their destination, and only prefixes can be listed. */
const ruleFor = (resource, segment, access) => nameless.includes(resource) ? `${resource} = "${access}"`
  : resource === 'intention' ? `service ${JSON.stringify(segment)} { policy = "read" intentions = "${access}" }`
    : `${resource}${access === 'list' ? '_prefix' : ''} ${JSON.stringify(segment)} { policy = "${access}" }`;

const remedy = (text, deciding) => html`<p>To allow it, add to a policy${deciding?.Level === 'deny' ? ' (a denial of the same name still wins, and must be removed)' : ''}:</p><pre class="output" tabindex="0">${text}</pre>
  <p><button type="button" @click=${() => addToPolicy(text, deciding?.Policy.ID)}>Add to a policy</button></p>`;

const answer = ({ Allow: isAllowed, Rule: rule, Others: others, Default: standard }, { Resource: resource, Segment: segment, Access: access }) => html`<section class=${`banner ${isAllowed ? 'ok' : 'bad'}`} role="status"><p><b>${isAllowed ? 'Allowed' : 'Denied'}</b> ${rule ? html`by ${ruleText(rule)}` : `by the default (${standard}): no rule fits`}</p></section>
  ${others?.length ? html`<p>Also looked at, but less specific:</p><ul class="list">${others.map(each => html`<li>${ruleText(each)}</li>`)}</ul>` : ''}
  ${isAllowed ? '' : remedy(ruleFor(resource, segment, access), rule)}`;

const holder = ({ Kind: kind, ID: id, Name: name, Rule: rule }) => html`<tr><td>${kind}</td><td><a href=${link('acls', `${kind}s`, id)}>${name || id}</a></td><td>${rule ? ruleText(rule) : 'the default: no rule fits'}</td></tr>`;

const holders = (place, { Resource: resource, Segment: segment, Access: access }) => html`<h2>Who may ${access} ${resource} ${segment ? html`<code>${segment}</code>` : ''}</h2>
  ${state.standard === 'allow' ? html`<p class="banner">The default policy is to allow: anyone may do this, even without a token, unless a rule denies it.</p>` : ''}
  ${state.holders.length ? html`<div class="scroll"><table class="plain-table"><thead><tr><th>Kind</th><th>Name</th><th>Because of</th></tr></thead><tbody>${state.holders.map(holder)}</tbody></table></div>` : html`<p>No role and no token may do this.</p>`}
  ${state.after ? html`<p><button type="button" @click=${() => search(place, state.holders, state.after)}>Show more</button></p>` : ''}`;

/** The question stays in the address, so that the answer can be sent to somebody. */
const again = (place, who, run) => {
  keep({ token: state.token, resource: state.resource, access: state.access, segment: state.segment, who });
  return run(place);
};

export const page = {
  title: () => ({ name: 'Explain a permission' }),
  enter: place => {
    const { query } = place;
    state = { token: query.get('token') ?? '', resource: query.get('resource') ?? 'key', access: query.get('access') ?? 'read', segment: query.get('segment') ?? '' };
    if (query.has('resource')) (query.has('who') ? search : explain)(place);
  },
  view: place => html`<div class="title"><h1>Why is this denied?</h1><a href=${link('acls')}>Access</a></div><section class="card"><div class="fields">
      <label>Accessor of the token<input .value=${state.token} placeholder="your own" @change=${event => { state.token = event.target.value.trim(); }}></label>
      <label>May<select @change=${event => { state.access = event.target.value; }}>${['read', 'list', 'write'].map(each => html`<option ?selected=${each === state.access}>${each}</option>`)}</select></label>
      <label>What<select @change=${event => { state.resource = event.target.value; }}>${resources.map(each => html`<option ?selected=${each === state.resource}>${each}</option>`)}</select></label>
      <label>Name<input .value=${state.segment} @change=${event => { state.segment = event.target.value; }}></label></div>
      <p><button type="button" class="main" @click=${() => again(place, '', explain)}>Explain</button> <button type="button" @click=${() => again(place, '1', search)}>Who may do this?</button></p></section>
    ${state.failure ? failed(state.failure) : state.holders ? holders(place, state.question) : state.answer ? answer(state.answer, state.question) : ''}`,
};
