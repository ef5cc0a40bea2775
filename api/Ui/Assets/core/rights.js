// May the token do this? Questions of one moment travel together. Nothing is hidden for lack of a right: the page says what is missing.
import { datacenter, facts, post, token } from './api.js';

const most = 64;
/** @type {Map<string, Promise<boolean>>} */
let answers = new Map();
let waiting = [];
token.onChange(() => { answers = new Map(); });

async function send() {
  const questions = waiting;
  waiting = [];
  for (let i = 0; i < questions.length; i += most) {
    const part = questions.slice(i, i + most);
    try {
      const found = await post('internal/acl/authorize', part.map(({ Resource, Access, Segment }) => ({ Resource, Access, Segment })));
      part.forEach((question, at) => question.done(found[at].Allow));
    } catch {
      // The server refuses what is not allowed anyway.
      part.forEach(question => question.done(true));
    }
  }
}

/** can('key', 'write', 'app/x') */
export function can(Resource, Access, Segment = '') {
  if (!facts.aclsEnabled) return Promise.resolve(true);
  const key = `${datacenter.name}\n${Resource}\n${Access}\n${Segment}`;
  if (!answers.has(key)) {
    answers.set(key, new Promise(done => {
      if (!waiting.length) queueMicrotask(send);
      waiting.push({ Resource, Access, Segment, done });
    }));
  }
  return answers.get(key);
}
