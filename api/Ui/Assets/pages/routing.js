// Which way does a request to a service take? Router, splitter, resolver, targets.
import { html } from '../core/html.js';
import { firstOf } from '../core/parts.js';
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

const target = each => `${[each.ServiceSubset, each.Service].filter(Boolean).join(' of ')} in ${each.Peer || each.Datacenter}`;
const targetsOf = (chain, resolver) => [resolver.Target, ...resolver.Failover?.Targets ?? []].map(name => chain.Targets[name]);

/** The way from a node of the chain, in words. */
function step(chain, id) {
  const { Splits: splits, Resolver: resolver } = chain.Nodes[id];
  return splits ? splits.map(split => `${split.Weight} % ${step(chain, split.NextNode)}`).join(', ') : targetsOf(chain, resolver).map(target).join(', else ');
}

const condition = route => Object.entries(conditionOf(route)).map(([name, value]) => html`<p><span class="dim">${name}</span> <code>${typeof value === 'string' ? value : JSON.stringify(value)}</code></p>`);
const branch = (label, next, isTaken) => html`<li class=${isTaken && 'marked'} aria-current=${isTaken}><div class="wire">${label && html`<span>${label}</span>`}</div>${next}</li>`;

/** The same as a drawing. A default resolver has no config entry to link to. */
function drawing(chain, id, taken) {
  const { Type: type, Name, Routes, Splits, Resolver: resolver } = chain.Nodes[id];
  const name = resolver ? chain.Targets[resolver.Target].Service : Name.replace(/\.default\.default$/, '');
  const draw = (each, i) => resolver ? branch(i > 0 && `failover ${i}`, html`<div class="card">${target(each)}</div>`)
    : branch(Splits ? `${each.Weight} %` : condition(each), drawing(chain, each.NextNode), each === taken);
  return html`<div class="card"><p class="dim">${type}</p>${resolver?.Default ? name : html`<a href=${link('config', `service-${type}`, name)}>${name}</a>`}</div><div class="wire"></div>
    <div>${firstOf(Routes ?? Splits ?? targetsOf(chain, resolver), 20, some => html`<ul>${some.map(draw)}</ul>`)}</div>`;
}

/** The part of the service page. */
export function routes({ values, redraw }, chain) {
  const { Routes: all } = chain.Nodes[chain.StartNode], taken = tried.path && all?.find(route => matches(conditionOf(route)));
  const field = (name, label, hint) => html`<label>${label}<input placeholder=${hint} .value=${tried[name]} @input=${event => { tried[name] = event.target.value; redraw(); }}></label>`;
  return html`<p>Protocol ${chain.Protocol}. ${chain.Default ? 'No config entry changes the routing of its requests.' : ''} <a href=${link('routing-config', values.name)}>Its config entries</a></p>
    <section class="card"><h2>${all ? 'The first route that matches decides' : 'All calls go to'}</h2><div class="flow scroll" tabindex="0">${drawing(chain, chain.StartNode, taken)}</div></section>
    ${all ? html`<section class="card"><h2>Try a request</h2><div class="fields">${field('method', 'Method', 'GET')}${field('path', 'Path', '/api?debug=1')}${field('headers', 'Headers', 'x-canary: 1; x-team: pay')}</div>
      <p role="status">${taken ? `It should go to ${step(chain, taken.NextNode)}.` : ''}</p></section>` : ''}`;
}
