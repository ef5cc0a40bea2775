// Tokens, policies, roles and auth methods.
import { datacenter, facts, get } from '../core/api.js';
import { filter } from '../core/filter.js';
import { html } from '../core/html.js';
import { ago, empty, filterBox, Reading, tabs } from '../core/parts.js';
import { link } from '../core/router.js';
import { replication } from './datacenters.js';

const lists = [['tokens', 'Tokens'], ['policies', 'Policies'], ['roles', 'Roles'], ['auth-methods', 'Auth methods'], ['binding-rules', 'Binding rules'], ['templated-policies', 'Templates']];
let list, copies;
let open = '';

/** What a token or role grants, in one line. */
export const grants = each => [
  ...(each.Policies ?? []).map(policy => policy.Name), ...(each.Roles ?? []).map(role => `role ${role.Name}`), ...(each.ServiceIdentities ?? []).map(identity => `service ${identity.ServiceName}`),
  ...(each.NodeIdentities ?? []).map(identity => `node ${identity.NodeName}`), ...(each.TemplatedPolicies ?? []).map(policy => `${policy.TemplateName} ${policy.TemplateVariables?.name ?? policy.TemplateVariables?.Name ?? ''}`.trim())].join(', ') || 'nothing';

/** What a binding rule gives, or has given to a login. */
export const binds = ({ BindType: type, BindName: name, BindVars: { name: variable = '' } = {} }) => html`${type} <code>${name}</code>${variable ? html` for <code>${variable}</code>` : ''}`;

const idOf = { tokens: each => each.AccessorID, policies: each => each.ID, roles: each => each.ID, 'auth-methods': each => each.Name, 'binding-rules': each => each.ID };

const headings = {
  tokens: ['Accessor', 'Description', 'Grants', 'Ends', 'Age'], policies: ['Id', 'Name', 'Description', 'Datacenters', ''], roles: ['Id', 'Name', 'Grants', 'Description', ''], 'auth-methods': ['Id', 'Name', 'Type', 'Description', ''],
  'binding-rules': ['Id', 'Auth method', 'If', 'Gives', 'Description'],
};

const rows = {
  tokens: each => html`<td>${each.Description || html`<span class="dim">no description</span>`}</td><td>${grants(each)}</td><td>${each.ExpirationTime ? html`ends ${new Date(each.ExpirationTime).toLocaleString()}` : each.AuthMethod ? `login by ${each.AuthMethod}` : ''}</td><td>${ago(Date.parse(each.CreateTime))}</td>`,
  policies: each => html`<td>${each.Name}</td><td>${each.Description ?? ''}</td><td>${(each.Datacenters ?? []).join(', ')}</td><td></td>`,
  roles: each => html`<td>${each.Name}</td><td>${grants(each)}</td><td>${each.Description ?? ''}</td><td></td>`,
  'auth-methods': each => html`<td>${each.Name}</td><td>${each.Type}</td><td>${each.Description ?? ''}</td><td></td>`,
  'binding-rules': each => html`<td>${each.AuthMethod}</td><td>${each.Selector ? html`<code>${each.Selector}</code>` : 'always'}</td><td>${binds(each)}</td><td>${each.Description ?? ''}</td>`,
};

const load = ({ signal, redraw }, name) => {
  open = name;
  copies = facts.aclsEnabled && datacenter.name !== facts.primaryDatacenter ? new Reading(() => get('acl/replication', { signal }), redraw).every(5000, signal) : null;
  list = new Reading(() => get(name === 'templated-policies' ? 'acl/templated-policies' : `acl/${name}`, { signal }), redraw);
};

export const page = {
  topics: () => ['acl'],
  title: () => ({ name: 'Access' }),
  enter: place => { load(place, place.values.list ?? 'tokens'); },
  view: place => {
    list.follow(place.topic('acl'));
    return html`<div class="title"><h1>Access</h1><a class="button" href=${link('acls', 'explain')}>Why is something denied?</a><span class="gap"></span>${open in idOf ? html`<a class="button main" href=${link('acls', open, 'create')}>New</a>` : ''}</div>
      ${copies?.value ? html`<p>Policies, roles and global tokens are written in ${facts.primaryDatacenter}. ${datacenter.name} ${replication(copies.value)}</p>` : ''}
      ${tabs(lists, open, link('acls'))}<div class="title">${filterBox(place, { hint: 'words' })}</div>
      ${list.view(open, found => {
        if (open === 'templated-policies') return Object.entries(found).map(([name, each]) => html`<details class="card"><summary>${name}</summary><pre class="output" tabindex="0">${each.Template}</pre></details>`);
        const wanted = found.map(each => ({ ...each, text: `${each.Name ?? ''} ${each.Description ?? ''} ${grants(each)} ${each.AccessorID ?? ''} ${each.AuthMethod ?? ''} ${each.BindName ?? ''}` })).filter(filter(place.query.get('filter') ?? '', ['text']));
        return html`${wanted.length ? '' : empty(found.length ? 'Nothing fits this filter.' : 'There are none yet.', '', 'acl')}<div class="scroll"><table class="plain-table"><thead><tr>${wanted.length ? headings[open].map(title => title ? html`<th>${title}</th>` : html`<td></td>`) : ''}</tr></thead><tbody>${wanted.slice(0, 1000).map(each => html`<tr><td><a class="mono" href=${link('acls', open, idOf[open](each))}>${idOf[open](each).slice(0, 8)}</a></td>${rows[open](each)}</tr>`)}</tbody></table></div>`;
      })}`;
  },
};
