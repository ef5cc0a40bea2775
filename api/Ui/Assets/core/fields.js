// Help while a config entry is edited: the fields of the object that the cursor is in (ui 4.10).
import { html } from './html.js';

/** The keys of the objects that are still open at the end of a text in JSON or HCL, from the outside in. */
function openKeys(text) {
  const open = [];
  let key = null;
  for (const [token, quoted, word] of text.matchAll(/"((?:[^"\\\n]|\\.)*)"|([\w-]+)|[{}[\],]/g)) {
    if (token === '{' || token === '[') open.push(key);
    else if (token === '}' || token === ']') open.pop();
    key = quoted ?? word ?? null;
  }
  return open.filter(each => each !== null);
}

const plain = name => name.replaceAll('_', '').toLowerCase();
const itemOf = type => Array.isArray(type) ? type[0] : type;
const below = (type, key) => typeof type === 'object' ? itemOf(type['*'] ?? Object.entries(type).find(([name]) => plain(name) === plain(key))?.[1]) : undefined;
const nameOf = type => typeof type === 'string' ? type : Array.isArray(type) ? `list of ${nameOf(type[0])}s` : type['*'] ? `map of ${nameOf(type['*'])}s` : 'object';

/** `fields` is the answer of internal/ui/fields, `before` the text in front of the cursor. */
export function fieldHelp(fields, before) {
  const keys = openKeys(before), type = keys.reduce(below, fields);
  return typeof type !== 'object' ? '' : html`<p class="help"><b>Fields of ${keys.join('.') || 'the entry'}</b>
    ${Object.entries(type).filter(([name]) => !name.endsWith('=')).map(([name, of]) => html`<span>${name === '*' ? 'any name' : name} <span class="dim">${nameOf(of)}${type[`${name}=`] ? `, default ${type[`${name}=`]}` : ''}</span></span> `)}</p>`;
}
