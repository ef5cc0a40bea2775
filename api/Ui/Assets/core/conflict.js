// No form overwrites a write that its user has not seen (ui 3.6).
import { confirm, overtaken } from './dialog.js';
import { difference, merge } from './diff.js';
import { html } from './html.js';

/** @typedef {{ index: number, value: any }} Version A ModifyIndex with the fields that a form edits; 0 and null if nothing is stored. */

/** A write can lose against one that changes nothing of this form, and is then tried again. */
const mostAttempts = 5;

/** @param {unknown} value */
const isObject = value => typeof value === 'object' && value !== null && !Array.isArray(value);

/** @type {(a: unknown, b: unknown) => boolean} */
const isSame = (a, b) => JSON.stringify(a) === JSON.stringify(b);

/**
 * A value for people. Texts of several lines, such as rules, keep their lines.
 * @param {unknown} value
 */
const shownText = value => value === null ? '' : JSON.stringify(value, null, 2).replace(/\\./g, pair => pair === '\\n' ? '\n    ' : pair);

/**
 * Merges two edits field by field, and texts line by line. Returns null if both change the same, and else a list of the one result.
 * @type {(base: any, mine: any, theirs: any) => [any] | null}
 */
function mergeValues(base, mine, theirs) {
  if (isSame(base, mine) || isSame(mine, theirs)) return [theirs];
  if (isSame(base, theirs)) return [mine];
  if ([base, mine, theirs].every(each => typeof each === 'string')) {
    const text = merge(base, mine, theirs);
    return text === null ? null : [text];
  }
  if (![base, mine, theirs].every(isObject)) return null;
  const fields = Object.keys({ ...mine, ...theirs }).map(name => ({ name, merged: mergeValues(base[name], mine[name], theirs[name]) }));
  if (fields.some(({ merged }) => !merged)) return null;
  return [Object.fromEntries(fields.map(({ name, merged }) => [name, merged?.[0]]).filter(([, value]) => value !== undefined))];
}

/**
 * Shows what somebody else has changed, and the ways to go on. A way without a function is not offered.
 * @param {{ title: unknown, before: string, theirs: string, take?: () => void, merge?: () => void, keep?: () => void }} conflict
 */
export const conflictBanner = ({ title, before, theirs, take, merge: both, keep }) => html`<section class="banner stack" role="alert">
  <p>${title}</p>${difference(before, theirs)}
  <p>${take && html`<button type="button" @click=${take}>Take theirs</button>`}
  ${both ? html`<button type="button" @click=${both}>Merge</button>` : take && html`<span class="dim">The edits overlap.</span>`}
  ${keep ? html`<button type="button" class="danger" @click=${keep}>Keep mine</button>` : 'To keep your edit, copy it into a new one.'}
  </p></section>`;

/**
 * Asks before something is deleted or replaced that has changed since the user saw it.
 * @type {(name: string, verb: string, before: string, theirs: string) => Promise<boolean>}
 */
export const confirmOutdated = (name, verb, before, theirs) =>
  confirm({ title: `${name} has changed meanwhile`, text: difference(before, theirs), action: `${verb} all the same` });

/** The version that a form began with, and a newer one if there is any. */
export class Edit {
  /**
   * @param {string} name What is edited.
   * @param {Version} seen
   * @param {() => Promise<Version>} read Reads what is stored now, where it is written.
   * @param {boolean} hasId True if the server gives it an ID, so that no write brings it back after a deletion.
   */
  constructor(name, seen, read, hasId = false) {
    this.hasId = hasId;
    this.name = name;
    this.seen = seen;
    this.read = read;
    this.isNew = !seen.index;
    /** @type {Version | null} */
    this.newer = null;
  }

  /** Reads again, and returns the newer version if its fields differ. This also guards at servers that ignore `cas`. */
  async check() {
    const now = await this.read();
    const isHarmless = isSame(now.value, this.seen.value) || this.isNew && now.value === null;
    if (isHarmless) this.seen = now;
    return this.newer = isHarmless ? null : now;
  }

  /**
   * Writes over the version that the user saw, and returns the answer. Throws if there is a newer one, which `view` then shows.
   * @param {(index: number) => Promise<any>} send Writes with this index as `cas`.
   */
  async save(send) {
    for (let attempts = 0; !await this.check() && attempts < mostAttempts; attempts++) {
      const answer = await send(this.seen.index).catch(failure => failure.status === 409 ? false : Promise.reject(failure));
      if (answer !== false) return answer;
    }
    throw new Error(overtaken);
  }

  /**
   * The same for a deletion, which asks again if there is a newer version.
   * @param {(index: number) => Promise<any>} send
   */
  async remove(send) {
    const newer = await this.check();
    if (newer?.value === null) throw new Error('Somebody else has deleted it meanwhile.');
    if (newer && !await confirmOutdated(this.name, 'Delete', shownText(this.seen.value), shownText(newer.value))) {
      throw new Error('Nothing was deleted.');
    }
    this.seen = newer ?? this.seen;
    return this.save(send);
  }

  /**
   * Shows the conflict, if there is one.
   * @param {() => any} mine Returns the fields as the form has them. It may throw for half-typed text.
   * @param {(value: any) => void} use Puts fields into the form, and draws it.
   * @param {() => void} redraw
   */
  view(mine, use, redraw) {
    const { newer, seen } = this;
    if (!newer) return '';
    /** @param {() => void} action */
    const resolving = action => () => {
      this.seen = newer;
      this.newer = null;
      action();
    };
    const merged = () => {
      try {
        return mergeValues(seen.value, mine(), newer.value);
      } catch {
        return null;
      }
    };
    const what = newer.value === null ? 'was deleted while you edited' : seen.value ? 'changed while you edited' : 'exists already';
    return conflictBanner({
      title: html`<b>${this.name} ${what}.</b>`,
      before: shownText(seen.value),
      theirs: shownText(newer.value),
      take: newer.value && resolving(() => use(newer.value)),
      merge: newer.value && merged() && resolving(() => use((merged() ?? [mine()])[0])),
      keep: newer.value === null && this.hasId ? undefined : resolving(redraw),
    });
  }
}

/**
 * Returns the answer of a read, or null if the thing does not exist. A missing token is a 403.
 * @type {(answer: Promise<any>) => Promise<any>}
 */
export const orMissing = answer =>
  answer.catch(failure => failure.status === 404 || /^token does not exist/.test(failure.message) ? null : Promise.reject(failure));
