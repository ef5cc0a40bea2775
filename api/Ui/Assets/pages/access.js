// Tokens, policies, roles and auth methods.
import { datacenter, facts, get } from '../core/api.js';
import { number, span } from '../core/format.js';
import { html } from '../core/html.js';
import { ago, empty, filterBox, filtered, Reading, tabs } from '../core/parts.js';
import { link } from '../core/router.js';
import { column, numberColumn, Table } from '../core/table.js';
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

const toRow = row => link('acls', open, row.id);
const named = (name, title) => column(name, title, 150, 1, row => html`<a href=${toRow(row)}>${row[name] || 'no description'}</a>`);
const shortId = title => column('id', title, 72, 0, row => html`<a class="mono" href=${toRow(row)}>${row.id.slice(0, 8)}</a>`);
const description = column('Description', 'Description', 150, 1.5), granted = column('grants', 'Grants', 150, 1.5);
const ending = ({ ExpirationTime: end }) => end && html`<time title=${end}>in ${span((Date.parse(end) - Date.now()) / 1000)}</time>`;

const tables = Object.fromEntries(Object.entries({
  tokens: [shortId('Accessor'), named('Description', 'Description'), granted, column('AuthMethod', 'Login by', 80, .5), numberColumn('ExpirationTime', 'Expires', 72, ending), numberColumn('CreateTime', 'Age', 60, row => ago(Date.parse(row.CreateTime)))],
  policies: [named('Name', 'Name'), description, column('Datacenters', 'Datacenters', 90, .5, row => row.Datacenters?.join(', ') || 'all'), shortId('Id')],
  roles: [named('Name', 'Name'), granted, description, shortId('Id')],
  'auth-methods': [named('Name', 'Name'), column('Type', 'Type', 90), description],
  'binding-rules': [shortId('Id'), column('AuthMethod', 'Auth method', 100, .7), column('Selector', 'If', 150, 1.5, row => row.Selector ? html`<code>${row.Selector}</code>` : 'always'), column('BindName', 'Gives', 150, 1.5, binds), description],
}).map(([label, columns]) => [label, new Table({ label, key: 'id', open: toRow, columns })]));

const rowOf = each => ({ ...each, id: each.AccessorID ?? each.ID ?? each.Name, grants: grants(each) });

const load = ({ signal, redraw }, name) => {
  open = name;
  copies = facts.aclsEnabled && datacenter.name !== facts.primaryDatacenter ? new Reading(() => get('acl/replication', { signal }), redraw).every(5000, signal) : null;
  list = new Reading(() => get(`acl/${name}`, { signal }).then(found => name in tables ? found.map(rowOf) : found), redraw);
};

export const page = {
  topics: () => ['acl'],
  title: () => ({ name: 'Access' }),
  enter: place => { load(place, place.values.list ?? 'tokens'); },
  view: place => {
    list.follow(place.topic('acl'));
    return html`<div class="title"><h1>Access</h1><a class="button" href=${link('acls', 'explain')}>Why is something denied?</a><span class="gap"></span>${open in tables ? html`<a class="button main" href=${link('acls', open, 'create')}>New</a>` : ''}</div>
      ${copies?.value ? html`<p>Policies, roles and global tokens are written in ${facts.primaryDatacenter}. ${datacenter.name} ${replication(copies.value)}</p>` : ''}
      ${tabs(lists, open, link('acls'))}${list.value?.length ? html`<div class="title">${filterBox(place, { hint: 'words, grants:policy' })}<span class="gap"></span><span class="dim">${number(list.value.length)} in all</span></div>` : ''}
      ${list.view(open, found => {
        if (open === 'templated-policies') return Object.entries(found).map(([name, each]) => html`<details class="card"><summary>${name}</summary><pre class="output" tabindex="0">${each.Template}</pre></details>`);
        return found.length ? filtered(tables[open], found, ['id', 'Name', 'Description', 'grants', 'AuthMethod', 'BindName'], 'entry') : empty('There are none yet.', '', 'acl');
      })}`;
  },
};
