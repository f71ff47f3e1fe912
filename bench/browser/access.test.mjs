// Login links, sessions, and the limits of a viewer.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startDemo } from './rig.mjs';

// The targets of forms that change nothing, which viewers may submit.
const queries = [/^\/logout$/, /^\/connections\/[^/]+\/test$/, /^\/mappings\/[^/]+$/];

// crawl runs in the browser. It visits one page of each kind, and returns the targets of the enabled POST controls.
async function crawl() {
  const queue = [new URL('/', location.href)], seen = new Set(['/']), targets = {}, failures = [];
  for (const url of queue) {
    const response = await fetch(url);
    if (!response.ok) failures.push(`${url.pathname}${url.search}: ${response.status}`);
    if (!response.headers.get('Content-Type').startsWith('text/html')) continue;
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    const add = (target) => { targets[new URL(target ?? '', response.url).pathname] = url.pathname + url.search; };
    for (const control of page.querySelectorAll(':is(button, input):enabled')) {
      const from = (name) => control.getAttribute('form' + name) ?? control.form.getAttribute(name);
      if (control.form && control.type === 'submit' && from('method') === 'post') add(from('action'));
    }
    for (const e of page.querySelectorAll('[hx-post]:not(:disabled)')) add(e.getAttribute('hx-post'));
    for (const a of page.querySelectorAll('a[href]')) {
      const next = new URL(a.getAttribute('href'), response.url), kind = next.pathname + [...next.searchParams.keys()].sort();
      if (next.origin === url.origin && !seen.has(kind)) queue.push(next);
      seen.add(kind);
    }
  }
  return { pages: queue.length, targets, failures };
}

const changes = (targets) => Object.entries(targets).filter(([target]) => !queries.some((query) => query.test(target)));

test('access to the console', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow');
  const admin = await demo.signIn('acme'), origin = new URL(admin.page.url()).origin;
  const newLink = async () => (await fetch(`${demo.url}/console/acme?role=admin`, { redirect: 'manual' })).headers.get('Location');

  await t.test('a link works once, and leads to the page that needed it', async () => {
    const link = await newLink(), preview = await demo.newTab(link);
    await preview.see('Your login link works once');
    assert.equal(preview.page.url(), origin + '/login');
    await preview.inspect('login-link');

    const tab = await demo.newTab(origin + '/audit');
    await tab.inspect('login');
    await tab.page.goto(link);
    await tab.open(tab.button('Sign in'));
    assert.equal(tab.page.url(), origin + '/audit');
    assert.equal(await tab.page.evaluate(() => document.cookie), '');

    await preview.open(preview.button('Sign in'));
    await preview.see('This link has been used already');
    await preview.inspect('login-used');
    await preview.type(preview.field('Login link'), await newLink());
    await preview.open(preview.button('Sign in'));
    await preview.open(preview.button('Sign out'));
    await preview.see('You are signed out');
    await preview.goto('/audit');
    await preview.field('Login link').waitFor();

    await tab.page.reload();
    for (const event of [/signed in to the console/i, /console login refused/i, /signed out of the console/i]) await tab.see(event);
  });

  await t.test('another site cannot submit a form', async () => {
    const attacker = await admin.page.context().newPage();
    await attacker.goto(demo.url + '/info.json'); // another port of the same host, so the browser sends the cookie
    const [response] = await Promise.all([
      attacker.waitForResponse(origin + '/logout'),
      attacker.evaluate((action) => {
        document.body.appendChild(Object.assign(document.createElement('form'), { method: 'post', action })).submit();
      }, origin + '/logout'),
    ]);
    assert.equal(response.status(), 403);
    await attacker.close();
    await admin.page.reload();
    await admin.button('Sign out').waitFor();
  });

  await t.test('a viewer can change nothing', async () => {
    for (const step of ['conflict', 'hold']) await demo.step(step); // their pages have forms
    const { site } = demo.info.gap;
    const admin = await demo.signIn(site), viewer = await demo.signIn(site, { role: 'viewer' });
    const offered = await admin.page.evaluate(crawl), visible = await viewer.page.evaluate(crawl);
    assert.deepEqual([...offered.failures, ...visible.failures], [], 'links to error pages');
    assert.ok(visible.pages >= 10 && changes(offered.targets).length >= 5, `the crawl found too little: ${JSON.stringify(offered)}`);
    assert.deepEqual(changes(visible.targets), [], 'forms that a viewer is offered');
    for (const [target] of changes(offered.targets)) {
      const response = await viewer.page.request.post(new URL(target, viewer.page.url()).href, { form: {}, maxRedirects: 0 });
      assert.equal(response.status(), 403, target);
      assert.match(await response.text(), /Viewers cannot make changes/, target);
    }
    t.diagnostic(`${visible.pages} pages, ${changes(offered.targets).length} refused forms`);
  });
});
