// Tells the person when something begins to fail, if they asked for it.
import { settings } from './settings.js';

/** Only pages from a safe address may notify. */
export const isPossible = () => isSecureContext && 'Notification' in globalThis;

/** Topics that this needs, whatever page is open. */
export const topics = () => settings.notifies && isPossible() ? ['failing'] : [];

/** What failed at the last look, by datacenter. */
const seen = new Map();

/** Looks at the failing checks after each change. What fails already when the page opens is no news. */
export function look(dc, checks) {
  if (!topics().length) return seen.clear();
  const known = seen.get(dc);
  const failing = new Map(checks.filter(each => each.status === 'critical' && (settings.notifies === '*' || each.service === settings.notifies)).map(each => [each.service || each.node, each]));
  if (known && Notification.permission === 'granted') {
    for (const [name, { output }] of failing) if (!known.has(name)) new Notification(`${name} is critical in ${dc}`, { body: output, tag: `${dc}/${name}` });
  }
  seen.set(dc, new Set(failing.keys()));
}
