// From the bare binary to a synced ticket: "entente up", the three steps of the setup, and the pages of the connections.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test from 'node:test';
import { chooseJob, connect, enterAccount, hostile, pick, startSystems, startUp } from './rig.mjs';

const openSettings = (tab) => tab.open(tab.page.locator('#content').getByRole('link', { name: 'Settings' }));

async function openTrial(tab) {
  await openSettings(tab);
  await tab.open(tab.link('Run a trial'));
}

// sendToPartner takes the first two steps for a sync of a Jira project with a partner.
async function sendToPartner(tab, jira, partner, way) {
  await chooseJob(tab, 'Work with another company');
  await connect(tab, 'Jira', jira);
  await tab.select(tab.field(/^Project/), `(${jira.scope.project})`);
  await tab.type(tab.field('Short name of the company'), partner);
  if (way) await tab.check(tab.field(way));
  await tab.inspect('setup-2-partner');
  await tab.open(tab.button('Show a preview'));
}

test('one company escalates from Zendesk to Jira in 1 command and 3 screens, and continues after kill -9', async (t) => {
  const systems = await startSystems(t, 'zendesk', 'jira'), { zendesk, jira } = systems.accounts;
  const old = await systems.write('zendesk', { title: hostile, description: hostile, priority: 'urgent', labels: 'escalate' });
  await systems.write('zendesk', { key: old, comment: 'I get the same error.' });
  await systems.write('zendesk', { key: old, note: 'Globex renews in March.' });
  const up = await startUp(t), tab = await up.openLink();

  await tab.inspect('setup-1-jobs');
  await chooseJob(tab, 'Escalate tickets to developers');
  await tab.inspect('setup-2-products');
  await connect(tab, 'Zendesk', zendesk);
  await enterAccount(tab, 'Jira', { ...jira, username: 'nobody@example.com' });
  await tab.inspect('setup-2-account');
  await tab.press(tab.button('Connect Jira'));
  await tab.see('does not accept the credentials');
  assert.ok(!(await tab.page.content()).includes(jira.secret), 'the page contains the secret');
  await tab.inspect('setup-2-refused');
  await tab.type(tab.field(/User name|E-mail address/), jira.username);
  await tab.page.keyboard.press('Enter');
  await tab.select(tab.field(/^Project/), `(${jira.scope.project})`);
  await tab.inspect('setup-2-connected');
  await tab.open(tab.button('Show a preview'));

  for (const text of ['your tickets will look in Jira', 'Highest', 'Internal notes and their files stay in Zendesk', 'gets the label escalate']) await tab.see(text);
  await tab.inspect('setup-3-preview');
  await tab.press(tab.page.getByLabel(/^Priority: To Jira/));
  await tab.inspect('setup-3-arrow');
  await tab.press(tab.button('Don’t sync'));
  await tab.page.getByText('Highest').waitFor({ state: 'detached' });
  await tab.check(tab.field('Copy each when it changes'));
  assert.deepEqual(await systems.titles('jira'), [], 'a ticket has synced before the start');
  await tab.open(tab.button('Start syncing'));
  await tab.see(`Zendesk → Jira ${jira.scope.project}`);
  assert.equal(tab.screens.length, 3, tab.screens.join(', '));
  assert.equal(up.commands, 1);

  await openTrial(tab);
  await tab.press(tab.button('Run the trial'));
  await tab.see('No step of the trial has failed');
  await tab.inspect('setup-trial');
  assert.deepEqual(await systems.titles('jira'), [], 'the trial has left a ticket');

  await systems.write('jira', { title: 'Unrelated' });
  const key = await systems.write('zendesk', { title: 'Printer jams', labels: 'escalate' });
  await systems.awaitTitle('jira', 'Printer jams');
  await tab.page.close();
  await up.kill();
  await systems.write('zendesk', { key, title: 'Printer still jams' });
  await up.run();
  await systems.awaitTitle('jira', 'Printer still jams');
  assert.deepEqual(await systems.titles('jira'), ['Unrelated', 'Printer still jams']);
  assert.deepEqual(await systems.titles('zendesk'), [hostile, 'Printer still jams']);

  const again = await up.openLink();
  await again.goto('/connections');
  await again.see('Connected');
  await again.inspect('connections');
  await again.open(again.link('Details of Jira'));
  await again.open(again.link('Replace secret'));
  await again.type(again.field('API token'), jira.secret);
  await again.open(again.button('Test and save'));
  await again.open(again.button('Test access'));
  await again.see('accepts the credentials');
  await again.inspect('connection');
  await again.open(again.link('Edit'));
  await again.type(again.field('Address'), zendesk.url);
  await again.press(again.button('Test and save'));
  await again.see('Enter it again');
  await again.see('This is the same system');
  assert.ok(!up.output.includes(jira.secret), 'the log contains the secret');
});

test('one company escalates from a real Request Tracker to a real Redmine in 1 command and 3 screens', async (t) => {
  const systems = await startSystems(t, 'redmine', 'rt'), { redmine, rt } = systems.accounts;
  const up = await startUp(t), tab = await up.openLink();
  await chooseJob(tab, 'Escalate tickets to developers');
  await connect(tab, 'Request Tracker', rt);
  await connect(tab, 'Redmine', redmine);
  await tab.select(tab.field(/^Project/), redmine.scope.project);
  await tab.select(tab.field(/^Queue/), rt.scope.queue);
  await tab.open(tab.button('Show a preview'));
  await tab.see('an internal note has /escalate');
  await tab.inspect('setup-3-real');
  await tab.open(tab.button('Start syncing'));
  await tab.see('The sync has started');
  await tab.inspect('sync-real');
  assert.equal(tab.screens.length, 3, tab.screens.join(', '));
  assert.equal(up.commands, 1);

  await openTrial(tab);
  await tab.press(tab.button('Run the trial'));
  await tab.see('No step of the trial has failed');

  const key = await systems.write('rt', { title: 'Printer jams', description: 'Since Monday.' });
  await systems.write('rt', { key, note: '/escalate' });
  await systems.awaitTitle('redmine', 'Printer jams');
  await tab.page.close();
  await up.kill();
  await systems.write('rt', { key, title: 'Printer still jams' });
  await up.run();
  await systems.awaitTitle('redmine', 'Printer still jams');
  assert.equal((await systems.titles('redmine')).filter((title) => title.startsWith('Printer')).length, 1);
});

test('a partner joins in 1 command and 3 screens', async (t) => {
  const systems = await startSystems(t, 'jira', 'servicenow'), { jira, servicenow } = systems.accounts;
  await systems.write('servicenow', { title: 'Private' });
  const inviter = await startUp(t, '--site', 'acme'), acme = await inviter.openLink();
  const title = 'Barcode scanner keeps going offline';
  const example = await systems.write('jira', { title, description: 'The scanner at dock 4 has dropped its connection every few minutes since Monday.', priority: 'High' });
  await systems.write('jira', { key: example, comment: 'We have ordered a new one.' });
  await systems.write('jira', { key: example, note: 'Check the warranty before we pay for this.' });
  await sendToPartner(acme, jira, 'Globex');
  for (const text of ['exactly what globex will get', 'We have ordered a new one.', 'only an example']) await acme.see(text);
  await acme.inspect('setup-3-partner');
  await acme.previewPicture('jobs/partner');
  await acme.open(acme.button('Start and invite globex'));
  await acme.type(acme.field('Public address'), '127.0.0.1');
  await acme.open(acme.button('Create the code'));
  const code = (await acme.page.locator('#invitation-code').innerText()).trim();

  const partner = await startUp(t, code), globex = await partner.openLink();
  await globex.see('Invitation from acme');
  await globex.inspect('setup-invited-1');
  await globex.open(globex.button('Accept and continue'));
  await connect(globex, 'ServiceNow', servicenow);
  await globex.inspect('setup-invited-2');
  await globex.open(globex.button('Show a preview'));
  await globex.inspect('setup-invited-3');
  await globex.open(globex.button('Start syncing'));
  await globex.see(/⇄ acme|acme →/);
  assert.equal(globex.screens.length, 3, globex.screens.join(', '));
  assert.equal(partner.commands, 1);

  await systems.write('jira', { title: 'Printer jams', labels: 'escalate' });
  await systems.awaitTitle('servicenow', 'Printer jams');
  assert.deepEqual(await systems.titles('jira'), [title, 'Printer jams']);
  assert.deepEqual(await systems.titles('servicenow'), ['Private', 'Printer jams']);
  assert.ok(!(inviter.output + partner.output).includes(code), 'a log contains the code');
});

test('a provider adds customers without a warning, and gets their requests with their label', async (t) => {
  const systems = await startSystems(t, 'jira', 'servicenow'), { jira, servicenow } = systems.accounts;
  const acme = await (await startUp(t, '--site', 'acme')).openLink();
  for (const customer of ['initech', 'globex']) {
    await sendToPartner(acme, jira, customer, 'We are their provider');
    await acme.see(`gets the label ${customer} is copied`);
    await acme.inspect('setup-3-provider');
    assert.deepEqual(await acme.page.locator('.notice.warn, .checks .warn').allInnerTexts(), []);
    await acme.open(acme.button(`Start and invite ${customer}`));
  }
  await acme.type(acme.field('Public address'), '127.0.0.1');
  await acme.open(acme.button('Create the code'));
  const globex = await (await startUp(t, (await acme.page.locator('#invitation-code').innerText()).trim())).openLink();
  await globex.open(globex.button('Accept and continue'));
  await connect(globex, 'ServiceNow', servicenow);
  assert.ok(await globex.field('We are their customer').isChecked());
  await globex.open(globex.button('Show a preview'));
  await globex.open(globex.button('Start syncing'));
  await globex.see('Running');

  const key = await systems.write('servicenow', { title: 'Printer jams' });
  await systems.write('servicenow', { key, note: '/escalate' });
  await systems.awaitTitle('jira', 'Printer jams');
  assert.equal((await systems.tickets('jira'))[0].Fields.labels, 'globex');

  await acme.open(acme.link('Done'));
  await openSettings(acme);
  await acme.open(acme.link('Members and keys'));
  await acme.open(acme.link('Remove globex'));
  await acme.open(acme.button('Remove globex'));
  await acme.goto('/syncs');
  await acme.see('Ended');
  await acme.inspect('syncs-customer-removed');
});

test('an interrupted setup has shared nothing, and can be continued or dropped', async (t) => {
  const systems = await startSystems(t, 'jira', 'servicenow'), { jira, servicenow } = systems.accounts;
  await systems.write('jira', { title: 'Printer jams' });
  await systems.write('servicenow', { title: 'Scanner hums' });
  const up = await startUp(t);
  let tab = await up.openLink();
  await chooseJob(tab, 'Sync something else');
  await tab.inspect('setup-2-any');
  await connect(tab, 'Jira', jira);
  await connect(tab, 'ServiceNow', servicenow);
  const interrupt = async () => {
    await tab.page.close();
    await up.kill();
    await up.run();
    tab = await up.openLink();
    await tab.goto('/setup');
  };
  const mirror = async () => {
    await chooseJob(tab, 'Sync something else');
    await pick(tab, /^Jira Connected/);
    await pick(tab, /^ServiceNow Connected/);
    await tab.select(tab.field(/^Project/), `(${jira.scope.project})`);
    await tab.check(tab.field('Both ways'));
    await tab.inspect('setup-2-choices');
    await tab.open(tab.button('Show a preview'));
  };
  await interrupt();
  await mirror();
  await interrupt();
  await tab.inspect('setup-unfinished');
  await tab.confirm(tab.button('Discard setup'));
  await tab.see('Discarded the setup');
  await mirror();
  await tab.open(tab.link('Back'));
  await tab.open(tab.button('Show a preview'));
  await tab.goto('/setup');
  await mirror();
  await tab.inspect('setup-begun');
  await tab.open(tab.button('Begin again'));
  await interrupt();
  await tab.open(tab.link(/^Continue with Jira/));
  assert.deepEqual([await systems.titles('jira'), await systems.titles('servicenow')], [['Printer jams'], ['Scanner hums']]);
  await tab.check(tab.field('Copy them now'));
  await tab.open(tab.button('Start syncing'));
  await systems.awaitTitle('servicenow', 'Printer jams');
  await systems.awaitTitle('jira', 'Scanner hums');
});

test('an administrator signs in with OAuth', async (t) => {
  // A stand-in for a vendor's OAuth server. As localhost, it is another site than the console.
  const vendor = http.createServer((request, response) => {
    const query = new URL(request.url, 'http://vendor').searchParams;
    response.setHeader('Content-Type', request.method === 'POST' ? 'application/json' : 'text/html');
    response.end(request.method === 'POST' ? JSON.stringify({ access_token: 'a', refresh_token: 'r', token_type: 'Bearer' })
      : `<a href="${query.get('redirect_uri')}?code=granted&state=${query.get('state')}">Allow</a>`);
  }).listen(0, '127.0.0.1');
  t.after(() => vendor.close());
  await once(vendor, 'listening');
  const tab = await (await startUp(t)).openLink();
  await chooseJob(tab, 'Escalate tickets to developers');
  await pick(tab, /^ServiceNow$/);
  await tab.press(tab.page.getByText('Other ways to sign in'));
  await tab.press(tab.button('Sign in with ServiceNow'));
  await tab.type(tab.field('Client ID'), 'entente');
  await tab.type(tab.field('Address'), `http://127.0.0.1:${vendor.address().port}`);
  await tab.press(tab.page.getByText('Advanced settings'));
  await tab.type(tab.field('Authorization URL'), `http://localhost:${vendor.address().port}/authorize`);
  await tab.inspect('setup-oauth');
  await tab.press(tab.button('Connect ServiceNow'));
  await tab.see('The sign-in opens in a new tab');
  const [login] = await Promise.all([tab.page.context().waitForEvent('page'), tab.press(tab.button('Sign in with ServiceNow'))]);
  await login.getByRole('link', { name: 'Allow' }).click();
  await login.getByText('You are signed in').waitFor();
  await login.close();
  await tab.press(tab.button('I have signed in'));
  await tab.page.locator('.picker .badge.ok').waitFor();
  await tab.goto('/connections/servicenow');
  await tab.confirm(tab.button('Remove system'));
  await tab.see('Removed the system ServiceNow');
});
