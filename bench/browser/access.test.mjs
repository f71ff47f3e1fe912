// Login links, accounts, sessions, the settings, and the limits of a viewer.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import path from 'node:path';
import { test } from 'node:test';
import { startDemo, startUp } from './rig.mjs';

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

const password = 'correct horse battery';
const entente = (up, ...args) => execFileSync(process.env.TEST_ENTENTE_BINARY, args, { cwd: up.dir, encoding: 'utf8' });

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.address().port;
}

async function freePort() {
  const server = http.createServer(), port = await listen(server);
  await once(server.close(), 'close');
  return String(port);
}

async function submit(tab, fields, button) {
  for (const [label, text] of Object.entries(fields)) await tab.type(tab.field(label), text);
  await tab.open(tab.button(button));
}

const signIn = (tab, name, password) => submit(tab, { Name: name, Password: password }, 'Sign in');

async function addAuthenticator(tab) {
  const devTools = await tab.page.context().newCDPSession(tab.page);
  await devTools.send('WebAuthn.enable');
  await devTools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true },
  });
}

test('an administrator needs no shell after the first start', async (t) => {
  const up = await startUp(t, '--site', 'acme', '--hub-port', await freePort()), { origin } = new URL(up.link);
  const kim = await up.openLink(), recovery = path.join(up.dir, 'downloaded');
  const openSettings = async (title) => {
    await kim.goto('/settings');
    await kim.open(kim.link(title));
  };
  let lee;

  await t.test('a password and a passkey work after a restart, at the same address', async () => {
    await kim.inspect('account-offer');
    await kim.open(kim.link('Set a password or passkey'));
    await kim.inspect('account-new');
    await submit(kim, { 'Your name': 'Kim', 'New password': password, Repeat: password }, 'Set the password');
    await kim.see('Password set');
    assert.equal(kim.page.url(), origin + '/setup');

    await up.kill();
    await up.run();
    await kim.page.goto(origin + '/audit');
    await signIn(kim, 'kim', 'a wrong password');
    await kim.see('The name or the password is wrong');
    await signIn(kim, 'kim', password);
    await kim.see(/Kim\s*console password/);

    lee = await up.openLink();
    await addAuthenticator(lee);
    await lee.goto('/account');
    await lee.press(lee.button('Continue at localhost'));
    await lee.press(lee.button('Add a passkey'));
    await lee.see('Enter a name');
    await submit(lee, { 'Your name': 'Lee' }, 'Add a passkey');
    await lee.see('Passkey added');

    await lee.open(lee.button('Sign out'));
    await lee.page.goto(origin);
    await lee.open(lee.link('Use a passkey'));
    await lee.inspect('login-accounts');
    const answer = lee.page.waitForRequest((request) => /credential=%7B/.test(request.postData()));
    await lee.open(lee.button('Use a passkey'));
    await lee.open(lee.button('Sign out'));
    const replay = await lee.page.request.post((await answer).url(), { form: (await answer).postDataJSON() });
    assert.match(await replay.text(), /This passkey was not accepted/);
  });

  await t.test('people are added and removed', async () => {
    await openSettings('People');
    await submit(kim, { Name: 'Dana' }, 'Add the person');
    await kim.inspect('people');
    const dana = await up.newTab(origin + '/audit');
    await signIn(dana, 'dana', await kim.page.locator('#initial-password').innerText());
    await dana.see('You still have the password');
    assert.equal((await dana.page.request.get(origin + '/settings/address')).status(), 403);
    await dana.open(dana.link(/^Settings/));
    assert.deepEqual(await dana.page.locator('#content h2').allTextContents(), ['Audit log']);
    await kim.confirm(kim.button('Remove Dana'));
    await dana.page.reload();
    await dana.field('Password').waitFor();
  });

  await t.test('settings take effect at once', async (t) => {
    let messages = '';
    const receiver = http.createServer((request, response) => request.on('data', (data) => { messages += data; }).on('end', () => response.end()));
    t.after(() => receiver.close());
    await openSettings('Display name');
    const stale = { revision: await kim.page.locator('[name=revision]').inputValue(), 'metadata/display_name': 'Other' };
    await submit(kim, { 'Display name': 'Acme Inc.' }, 'Save');
    await kim.seeAfterReload('Known to partners as acme');
    assert.match(await (await kim.page.request.post(origin + '/settings/name', { form: stale })).text(), /in the meantime/);

    await openSettings('Notifications to another service');
    await submit(kim, { Address: `http://127.0.0.1:${await listen(receiver)}/alerts` }, 'Save and test');
    await kim.see('A test message was sent');
    await kim.inspect('settings-secret');
    assert.match(messages, /Acme Inc\.: test message/);

    await openSettings('Backups');
    await submit(kim, { 'Time between': '5s' }, 'Save');
    await kim.see('Correct the marked field');
    await submit(kim, { 'Time between': '15m' }, 'Save');
    assert.match(entente(up, 'hub', 'status', '-f', 'hub/hub.yaml', '-o', 'json'), /"900s"/);

    const port = await freePort();
    await openSettings('Webhooks');
    await submit(kim, { 'for your systems': 'https://hooks.acme.example', 'on this machine': `127.0.0.1:${port}` }, 'Save');
    assert.equal((await fetch(`http://127.0.0.1:${port}/webhooks/none`, { method: 'POST' })).status, 404);

    await openSettings('Single sign-on');
    await kim.see(origin + '/login/callback');
    await submit(kim, { Issuer: 'id.acme.example', 'Client ID': 'entente', Administrators: 'group:it' }, 'Save and test');
    await kim.inspect('settings-oidc');
    await submit(kim, { Issuer: 'https://id.acme.example' }, 'Save and test');
    await kim.see('Single sign-on does not work yet: the provider cannot be reached');
    await kim.goto('/settings');
    await lee.seeAfterReload('Continue with your company account');
    await kim.inspect('settings');
  });

  await t.test('the recovery file is downloaded and removed', async () => {
    assert.match(entente(up, 'status', '--details'), /info: the recovery file is still on this machine/);
    assert.match(entente(up, 'doctor'), /the recovery file is still on this machine/);
    await kim.goto('/settings');
    await kim.confirm(kim.button('Remove it'));
    await kim.see('Download the recovery file first');
    const [download] = await Promise.all([kim.page.waitForEvent('download'), kim.press(kim.button('Download'))]);
    await download.saveAs(recovery);
    await kim.confirm(kim.button('Remove it'));
    await kim.see('no longer on this machine');
    assert.doesNotMatch(entente(up, 'status', '--details'), /recovery file/);
  });

  await t.test('accounts and settings survive a restore', async (t) => {
    up.child.kill('SIGINT');
    await up.exited;
    const restored = await startUp(t, 'restore', path.join(up.dir, 'backups'), '--recovery-key-file', recovery);
    const audit = new URL('/audit', restored.link).href;
    await kim.page.goto(audit);
    await signIn(kim, 'kim', password);
    await kim.see('Acme Inc.');
    await lee.page.goto(audit);
    await lee.open(lee.link('Use a passkey'));
    await lee.open(lee.button('Use a passkey'));
    await lee.see(/Lee\s*console passkey/);
  });
});
