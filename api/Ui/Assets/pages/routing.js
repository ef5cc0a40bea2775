// Which way does a request to a service take? Router, splitter, resolver, targets.
import { html } from '../core/html.js';
import { link } from '../core/router.js';

/** The request that is tried. */
const tried = { method: 'GET', path: '', headers: '' };

const isWhole = (pattern, text) => { try { return new RegExp(`^(?:${pattern})$`).test(text); } catch { return false; } };

/** A condition on a path, a header or a parameter of the query; the value is null if the request has none. */
const holds = ({ Exact, Prefix, Suffix, Regex, Invert = false }, value) => Invert !== (value !== null
  && (Exact ? value === Exact : Prefix ? value.startsWith(Prefix) : Suffix ? value.endsWith(Suffix) : !Regex || isWhole(Regex, value)));

/** An estimate: the proxies decide, and their regular expressions differ in details. */
function matches({ PathExact, PathPrefix, PathRegex, CaseInsensitive, Methods, Header, QueryParam }) {
  const [path, query] = tried.path.split('?'), fold = text => CaseInsensitive && !PathRegex ? text?.toLowerCase() : text;
  const headers = new Map([...tried.headers.matchAll(/([\w-]+): *([^;]*)/g)].map(([, name, value]) => [name.toLowerCase(), value.trim()]));
  return holds({ Exact: fold(PathExact), Prefix: fold(PathPrefix), Regex: PathRegex }, fold(path)) && (!Methods?.length || Methods.includes(tried.method.toUpperCase()))
    && (Header ?? []).every(each => holds(each, headers.get(each.Name.toLowerCase()) ?? null)) && (QueryParam ?? []).every(each => holds(each, new URLSearchParams(query).get(each.Name)));
}

const conditionOf = route => route.Definition?.Match?.HTTP ?? {};

function step(chain, id) {
  const { Splits: splits, Resolver: resolver } = chain.Nodes[id];
  const target = name => { const each = chain.Targets[name]; return `${[each.ServiceSubset, each.Service].filter(Boolean).join(' of ')} in ${each.Peer || each.Datacenter}`; };
  return splits ? splits.map(split => `${split.Weight} % ${step(chain, split.NextNode)}`).join(', ') : [resolver.Target, ...resolver.Failover?.Targets ?? []].map(target).join(', else ');
}

/** The part of the service page. */
export function routes({ values, redraw }, chain) {
  const { Routes: all } = chain.Nodes[chain.StartNode], taken = tried.path && all?.find(route => matches(conditionOf(route)));
  const field = (name, label, hint) => html`<label>${label}<input placeholder=${hint} .value=${tried[name]} @input=${event => { tried[name] = event.target.value; redraw(); }}></label>`;
  const line = route => html`<li class=${route === taken ? 'marked' : ''}><span>${Object.entries(conditionOf(route)).map(([name, value]) => html`<span class="dim">${name}</span> <code>${typeof value === 'string' ? value : JSON.stringify(value)}</code> `)}-> ${step(chain, route.NextNode)}</span></li>`;
  return html`<p>Protocol ${chain.Protocol}. ${chain.Default ? 'No config entry changes the way of its requests.' : ''} <a href=${link('routing-config', values.name)}>Its config entries</a></p>
    <section class="card"><h2>${all ? 'The first route that fits decides' : 'All calls go to'}</h2><ul class="list">${all ? all.map(line) : html`<li>${step(chain, chain.StartNode)}</li>`}</ul></section>
    ${all ? html`<section class="card"><h2>Try a request</h2><div class="fields">${field('method', 'Method', 'GET')}${field('path', 'Path', '/api?debug=1')}${field('headers', 'Headers', 'x-canary: 1; x-team: pay')}</div>
      <p role="status">${taken ? `It should go to ${step(chain, taken.NextNode)}.` : ''}</p></section>` : ''}`;
}
