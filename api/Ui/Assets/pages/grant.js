// One token, policy, role, auth method or binding rule. An update replaces everything, so the whole object is written.
import { datacenter, del, facts, get, ofPrimary, put, token } from '../core/api.js';
import { editor } from '../core/code.js';
import { Edit, orMissing } from '../core/conflict.js';
import { attempt, command, confirm, copyButton, show } from '../core/dialog.js';
import { html } from '../core/html.js';
import { failed, waiting } from '../core/parts.js';
import { go, link, linkWith } from '../core/router.js';
import { grants } from './access.js';
import { Logins } from './login.js';
import { isMeant, proposal } from './policy.js';

const singles = { tokens: 'token', policies: 'policy', roles: 'role', 'auth-methods': 'auth-method', 'binding-rules': 'binding-rule' };
const fresh = {
  tokens: { Description: '', Policies: [], Roles: [], ServiceIdentities: [], NodeIdentities: [], Local: false }, policies: { Name: '', Description: '', Rules: 'key_prefix "app/" {\n  policy = "read"\n}\n' },
  roles: { Name: '', Description: '', Policies: [], ServiceIdentities: [] }, 'auth-methods': { Name: '', Type: 'jwt', Description: '', Config: {} },
  'binding-rules': { AuthMethod: '', Description: '', Selector: '', BindType: 'service', BindName: '' },
};
/** What the server sets, or what may not be written again. */
const isOwn = name => /^(CreateIndex|ModifyIndex|Hash|SecretID|CreateTime|Legacy|ExpirationTTL)$/.test(name);
let state = {};

const path = ({ values }) => `acl/${singles[values.list]}${values.id ? `/${encodeURIComponent(values.id)}` : ''}`;
const written = () => state.rules ? { ...state.object, Rules: state.ruleText } : state.object;
const versionOf = stored => ({
  index: stored?.ModifyIndex ?? 0, value: stored && Object.fromEntries(Object.entries(stored).filter(([name]) => !isOwn(name))),
});

/** Where a write goes. Of new objects, only an auth method can replace another: the others get a new ID. */
const target = (place, index) => place.isNew && place.values.list !== 'auth-methods' ? path(place) : `${path(place)}?cas=${index}`;

/** Reads the object where it is written. The page may show a copy, which has other indexes. */
async function readStored(place, own) {
  const { list } = place.values, isCopied = list === 'policies' || list === 'roles' || list === 'tokens' && !own.value.Local;
  if (place.isNew && (list !== 'auth-methods' || !own.object.Name)) return versionOf(null);
  const where = place.isNew ? `${path(place)}/${encodeURIComponent(own.object.Name)}` : path(place);
  // A deleted token is answered like an unknown secret. Passing the header by hand keeps that from signing the user out.
  return versionOf(await orMissing(get(isCopied ? ofPrimary(where) : where, { headers: { 'X-Consul-Token': token.secret } })));
}

/** Puts all fields into the form. */
function fill({ Rules: rules, ...rest }) {
  state.fields.replace(JSON.stringify(rest, null, 2));
  state.rules?.replace(rules ?? '');
}

async function load(place) {
  // Editors and answers of the page before may still come: they change their own state.
  const own = state = { choices: {} };
  const { values: { list }, query, signal, redraw, isNew } = place;
  const added = proposal.rule;
  proposal.rule = '';
  try {
    own.value = isNew ? fresh[list] : await get(path(place), { signal });
    const { Rules: rules, ...rest } = versionOf(own.value).value;
    own.object = structuredClone(rest);
    const seen = versionOf(isNew ? null : own.value), hasId = list !== 'auth-methods';
    own.edit = new Edit(`This ${singles[list]}`, seen, () => readStored(place, own), hasId);
    if (datacenter.name !== facts.primaryDatacenter) own.edit.check().then(redraw, () => {});
    if (isNew && query.has('method')) own.object.AuthMethod = query.get('method');
    if (list === 'auth-methods' && !isNew) own.logins = new Logins(place, own.value);
    own.fields = editor({ text: JSON.stringify(own.object, null, 2), language: 'json', label: 'Fields', changed: text => { try { own.object = JSON.parse(text); redraw(); } catch { /* Half typed. */ } } });
    if (rules !== undefined) own.rules = editor({ text: own.ruleText = rules, language: 'acl-rules', label: 'Rules', changed: (text, problems) => { Object.assign(own, { ruleText: text, problems }); redraw(); } });
    if (added && own.rules) own.rules.replace(isNew ? `${added}\n` : `${rules.trimEnd()}\n${added}\n`);
  } catch (failure) {
    if (failure.name === 'AbortError') return;
    own.failure = failure;
  }
  own.isRead = true;
  redraw();
  for (const [field, name] of [['Policies', 'policies'], ['Roles', 'roles']]) if (field in fresh[list]) own.choices[field] = await get(`acl/${name}`, { signal }).catch(() => []);
  redraw();
}

/** Changes a field, and the text of all fields with it. */
const change = (name, value) => state.fields.replace(JSON.stringify({ ...state.object, [name]: value }, null, 2));

const text = (name, label, hint = '') => name in state.object ? html`<label>${label}<input placeholder=${hint} .value=${state.object[name]} @change=${event => change(name, event.target.value)}></label>` : '';

/** Names that are linked, and a list of those that can be. */
const links = (name, label) => !(name in fresh[state.list]) ? '' : html`<div><label>${label}<select @change=${event => { if (event.target.value) change(name, [...state.object[name] ?? [], { Name: event.target.value }]); event.target.value = ''; }}>
    <option value="">Add...</option>${(state.choices[name] ?? []).filter(each => !(state.object[name] ?? []).some(linked => linked.Name === each.Name)).map(each => html`<option value=${each.Name}>${each.Name}</option>`)}</select></label>
  <p class="chips">${(state.object[name] ?? []).map(each => html`<button type="button" class="small" aria-label=${`Remove ${each.Name}`} title="Remove" @click=${() => change(name, state.object[name].filter(other => other !== each))}>${each.Name} &times;</button>`)}</p></div>`;

const identities = () => !('ServiceIdentities' in fresh[state.list]) ? '' : html`<label>Acts as these services<input placeholder="web, api" .value=${(state.object.ServiceIdentities ?? []).map(each => each.ServiceName).join(', ')}
  @change=${event => change('ServiceIdentities', event.target.value.split(/[\s,]+/).filter(Boolean).map(name => (state.object.ServiceIdentities ?? []).find(each => each.ServiceName === name) ?? { ServiceName: name }))}></label>`;

const templates = { service: 'A service and its proxy', node: 'The agent of a node', dns: 'DNS' };

/** The usual tokens, made of the built-in templated policies. */
function template() {
  const [first, ...others] = state.object.TemplatedPolicies ?? [], kind = first?.TemplateName?.replace('builtin/', ''), name = first?.TemplateVariables?.Name ?? '';
  const isNamed = each => each === 'service' || each === 'node';
  const use = (next, Name) => change('TemplatedPolicies', next ? [{ TemplateName: `builtin/${next}`, ...isNamed(next) ? { TemplateVariables: { Name } } : {} }, ...others] : others);
  return html`<label>Template<select @change=${event => use(event.target.value, name)}><option value="">None</option>
      ${Object.entries(templates).map(([each, title]) => html`<option value=${each} .selected=${each === kind}>${title}</option>`)}</select></label>
    ${isNamed(kind) ? html`<label>Name of the ${kind}<input .value=${name} @change=${event => use(kind, event.target.value.trim())}></label>` : ''}`;
}

const rule = () => [text('AuthMethod', 'Auth method'), text('Selector', 'If', 'value.team == web; empty: always'), text('BindType', 'Gives a', 'service, node, role, policy or templated-policy'), text('BindName', 'Named', '${value.team}-api')];

async function save(place) {
  const own = state, { edit } = own, before = edit.seen.value;
  if (own.rules && before && own.ruleText !== before.Rules && !await isMeant(before, own.ruleText)) return;
  const body = written(), saved = await attempt(() => edit.save(index => put(target(place, index), body)), 'Saved.');
  if (saved && !place.isNew) {
    own.value = saved;
    edit.seen = versionOf(saved);
    // The server has added the IDs of links, and a later merge compares with that.
    if (own === state && JSON.stringify(written()) === JSON.stringify(body)) fill(edit.seen.value);
  }
  place.redraw();
  if (!saved) return;
  if (place.isNew && saved.SecretID) {
    await show('The new token', close => html`<p>Its secret:</p><pre class="output" tabindex="0">${saved.SecretID}</pre>${copyButton(saved.SecretID)}<footer><button type="button" class="main" @click=${() => close()}>Close</button></footer>`);
  }
  go(link('acls', place.values.list, saved.AccessorID ?? saved.ID ?? saved.Name));
}

async function remove(place) {
  const { list, id } = place.values, { edit, value } = state, request = ['DELETE', target(place, edit.seen.index)];
  const text = `${value.Name || value.Description || id} ends at once.`;
  if (!await confirm({ title: `Delete this ${singles[list]}?`, text, action: 'Delete', request })) return;
  if (await attempt(() => edit.remove(index => del(target(place, index))), 'Deleted.')) go(link('acls', list));
  else place.redraw();
}

async function clone(place) {
  const made = await attempt(() => put(`${path(place)}/clone`, { Description: `Clone of ${state.value.Description}` }), 'The token is cloned.');
  if (made) go(link('acls', 'tokens', made.AccessorID));
}

/** A secret is hidden again after half a minute. */
const hideLater = ({ target }) => { if (target.open) setTimeout(() => { target.open = false; }, 30_000); };

export const page = {
  title: ({ values }) => ({ name: `${singles[values.list]} ${values.id ?? ''}` }),
  enter: load,
  view: place => {
    const { list, id } = place.values, kind = singles[list];
    const heading = html`<h1><a href=${link('acls', list)}>Access</a> / ${place.isNew ? `new ${kind}` : state.value?.Name || state.value?.Description || id}</h1>`;
    if (!state.isRead) return html`${heading}${waiting(kind)}`;
    if (state.failure) return html`${heading}${failed(state.failure, () => load(place))}`;
    state.list = list;
    return html`<div class="title">${heading}<span class="gap"></span>
        ${list === 'tokens' && !place.isNew ? html`<a class="button" href=${`${link('acls', 'explain')}?token=${encodeURIComponent(id)}`}>What may it do?</a><button type="button" @click=${() => clone(place)}>Clone</button>` : ''}
        ${/^(policies|roles)$/.test(list) && !place.isNew ? html`<a class="button" href=${linkWith({ filter: state.value.Name }, 'acls', 'tokens')}>Tokens with it</a>` : ''}
        ${list === 'policies' && !place.isNew ? html`<a class="button" href=${linkWith({ filter: `grants:${state.value.Name}` }, 'acls', 'roles')}>Roles with it</a>` : ''}</div>
      ${list === 'tokens' || list === 'roles' ? html`<p>Grants ${grants(state.object)}.</p>` : ''}
      ${state.value.SecretID && !/^<hidden>$/.test(state.value.SecretID) ? html`<details class="card" @toggle=${hideLater}><summary>Show the secret</summary><code>${state.value.SecretID}</code> ${copyButton(state.value.SecretID)}</details>` : ''}
      <section class="card fields">${list === 'tokens' && place.isNew ? template() : ''}${text('Name', 'Name')}${text('Type', 'Type', 'jwt, oidc, kubernetes, aws-iam')}${text('Description', 'Description')}${list === 'binding-rules' ? rule() : ''}${links('Policies', 'Policies')}${links('Roles', 'Roles')}${identities()}</section>
      ${state.rules ? html`<h2>Rules</h2>${state.rules}${(state.problems ?? []).map(problem => html`<p class="warn">Line ${problem.line}: ${problem.text}</p>`)}` : ''}
      <details ?open=${list === 'auth-methods'}><summary>All fields as JSON</summary>${state.fields}</details>
      ${command('PUT', target(place, state.edit.seen.index), written())}
      ${state.edit.view(written, fill, place.redraw)}
      <p><button type="button" class="main" @click=${() => save(place)}>Save</button>
      ${place.isNew ? '' : [token.secret, 'anonymous'].includes(state.value.SecretID)
        ? html`<span class="dim">Your own token and the anonymous one cannot be deleted.</span>`
        : html`<button type="button" class="danger" @click=${() => remove(place)}>Delete</button>`}</p>
      ${state.logins?.view() ?? ''}`;
  },
};
