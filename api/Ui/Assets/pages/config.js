// What is configured for services, proxies and gateways?
import { html } from '../core/html.js';
import { empty, filterBox, filtered, readList } from '../core/parts.js';
import { go, link } from '../core/router.js';
import { column, numberColumn, Table } from '../core/table.js';

const kinds = ['service-defaults', 'proxy-defaults', 'service-router', 'service-splitter', 'service-resolver', 'service-intentions', 'mesh', 'ingress-gateway', 'terminating-gateway', 'api-gateway',
  'http-route', 'tcp-route', 'inline-certificate', 'file-system-certificate', 'jwt-provider', 'exported-services'];
let list;

const rowOf = ({ Kind: kind, Name: name = kind, ModifyIndex: index }) => ({ id: `${kind}/${name}`, kind, name, index });
const toEntry = row => link('config', row.kind, row.name);

const table = new Table({
  label: 'Config entries', key: 'id', open: toEntry,
  columns: [column('kind', 'Kind', 140, 1), column('name', 'Name', 120, 3, row => html`<a href=${toEntry(row)}>${row.name}</a>`), numberColumn('index', 'Index', 80)],
});

export const page = {
  isFull: true,
  topics: () => ['config'],
  title: () => ({ name: 'Config entries' }),
  enter: place => { list = readList(place, 'config/', rowOf, 'service'); },
  view: place => {
    list.follow(place.topic('config'));
    const { kind, service } = place.values;
    return html`<div class="title"><h1>${service ? `Config entries of ${service}` : kind ?? 'Config entries'}</h1>${filterBox(place, { hint: 'name or kind' })}<span class="gap"></span>
        <select aria-label="New entry" @change=${event => event.target.value && go(`${link('config', event.target.value, service ?? 'new')}?new=1`)}><option value="">New entry...</option>${kinds.map(each => html`<option value=${each}>${each}</option>`)}</select></div>
      ${list.view('config entries', all => {
        const found = all.filter(row => (!kind || row.kind === kind) && (!service || row.name === service));
        return found.length ? filtered(table, found, ['kind', 'name'], 'entry') : empty('There are no config entries here: services have their defaults.', 'praetor config write web.hcl', 'operator');
      })}${list.value?.notice}`;
  },
};
