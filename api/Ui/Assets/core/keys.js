// Keys of the keyboard. One table binds them and lists them.

/** @type {Map<string, {text: string, run: (event: KeyboardEvent) => void, scope: string}>} */
const bindings = new Map();
let first = '';

/** True while a person types text. */
const isTyping = target => target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName));

/** Binds keys such as '/', 'g s' or 'Ctrl K'. Returns a function that takes them back. */
export function bind(scope, table) {
  for (const [keys, [text, run]] of Object.entries(table)) bindings.set(keys, { text, run, scope });
  return () => { for (const keys of Object.keys(table)) if (bindings.get(keys)?.scope === scope) bindings.delete(keys); };
}

/** All keys that work now, for the list behind '?'. */
export const listed = () => [...bindings].map(([keys, binding]) => ({ keys, ...binding }));

/** Single letters can be turned off. */
export const options = { hasLetters: true };

/** True between the two keys of a pair such as 'g s'. */
export const isInPair = () => first !== '' && [...bindings.keys()].some(keys => keys.startsWith(`${first} `));

const nameOf = event => (event.ctrlKey || event.metaKey ? 'Ctrl ' : '') + (event.key === ' ' ? 'Space' : event.key.length === 1 && (event.ctrlKey || event.metaKey) ? event.key.toUpperCase() : event.key);

addEventListener('keydown', event => {
  if (event.isComposing || event.altKey) return;
  const name = nameOf(event);
  const isPlain = name.length === 1;
  if (document.querySelector('dialog[open]')) return name === 'Ctrl S' && event.preventDefault();
  if (isTyping(event.target) && (isPlain || /^(Space|Enter|Arrow\w+|Backspace)$/.test(name))) return;
  if (isPlain && !options.hasLetters) return;
  const found = bindings.get(first ? `${first} ${name}` : name);
  first = !first && !found && [...bindings.keys()].some(keys => keys.startsWith(`${name} `)) ? name : '';
  if (!found) return;
  event.preventDefault();
  found.run(event);
});
