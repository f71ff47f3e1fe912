// From the bare binary to a synced ticket: "entente up", the wizard, and the pages of the connections.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test from 'node:test';
import { connect, hostile, startSystems, startUp, until } from './rig.mjs';

test('one company syncs Zendesk with Jira in 1 command and 5 screens, and continues after kill -9', async (t) => {
  const systems = await startSystems(t, 'zendesk', 'jira'), { zendesk, jira } = systems.accounts;
  await systems.write('zendesk', { title: hostile, labels: 'escalate' });
  const up = await startUp(t), tab = await up.openLink();

  await tab.see('Help desks');
  await tab.inspect('setup-1-systems');
  await connect(tab, 'Zendesk', zendesk);
  await connect(tab, 'Jira', { ...jira, username: 'nobody@example.com' });
  await tab.inspect('setup-1-accounts');
  await tab.press(tab.button('Test and continue'));
  await tab.see('does not accept the credentials');
  assert.ok(!(await tab.page.content()).includes(jira.secret), 'the page contains the secret');
  await tab.inspect('setup-1-refused');
  await tab.type(tab.field(/User name|E-mail address/), jira.username);
  await tab.open(tab.button('Test and continue'));

  assert.ok(await tab.field('Escalate from Zendesk to Jira').isChecked());
  await tab.select(tab.field(/^Project/), `(${jira.scope.project})`);
  await tab.inspect('setup-2-records');
  await tab.open(tab.button('Continue'));

  await tab.see('Shares all records where Tags include “escalate”');
  await tab.see('Changes arrive as notes');
  await tab.inspect('setup-3-fields');
  await tab.open(tab.button('Continue'));

  await tab.see('Would be shared');
  await tab.inspect('setup-4-check');
  await tab.open(tab.link(/^Continue$/));

  await tab.inspect('setup-5-start');
  assert.deepEqual(await systems.titles('jira'), [], 'a ticket has synced before the start');
  await tab.open(tab.button('Start syncing'));
  await tab.see(`Zendesk → Jira ${jira.scope.project}`);
  assert.equal(tab.screens.length, 5, tab.screens.join(', '));
  assert.equal(up.commands, 1);

  await tab.open(tab.link('Run a trial'));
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

test('one company syncs a real Redmine with a real Request Tracker in 1 command and 5 screens', async (t) => {
  const systems = await startSystems(t, 'redmine', 'rt'), { redmine, rt } = systems.accounts;
  const up = await startUp(t), tab = await up.openLink();
  await connect(tab, 'Redmine', redmine);
  await connect(tab, 'Request Tracker', rt);
  await tab.see('named EntenteKey, of the type “Enter one value”');
  await tab.inspect('setup-1-preparation');
  await tab.open(tab.button('Test and continue'));
  await tab.select(tab.field(/^Project/), redmine.scope.project);
  await tab.select(tab.field(/^Queue/), rt.scope.queue);
  await tab.open(tab.button('Continue'));
  await tab.open(tab.button('Continue'));
  await tab.see('Would be shared');
  await tab.inspect('setup-4-check-real');
  await tab.open(tab.link(/^Continue$/));
  await tab.open(tab.button('Start syncing'));
  await tab.see('The sync has started');
  await tab.see('only on request, such as /escalate');
  await tab.inspect('sync-real');
  assert.equal(tab.screens.length, 5, tab.screens.join(', '));
  assert.equal(up.commands, 1);

  await tab.open(tab.link('Run a trial'));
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
  await connect(acme, 'Jira', jira);
  await acme.press(acme.button('Another company'));
  await acme.type(acme.field('Short name of the company'), 'Globex');
  await acme.open(acme.button('Test and continue'));
  await acme.select(acme.field(/^Project/), `(${jira.scope.project})`);
  await acme.inspect('setup-2-partner');
  await acme.open(acme.button('Continue'));
  await acme.open(acme.button('Continue'));
  await acme.open(acme.link(/^Continue$/));
  await acme.open(acme.button('Start syncing'));
  await acme.type(acme.field('Public address'), '127.0.0.1');
  await acme.open(acme.button('Create the code'));
  const code = (await acme.page.locator('#invitation-code').innerText()).trim();

  const partner = await startUp(t, code), globex = await partner.openLink();
  await globex.see('Invitation from acme');
  await connect(globex, 'ServiceNow', servicenow);
  await globex.inspect('setup-invited-1');
  await globex.open(globex.button('Accept and continue'));
  await globex.inspect('setup-invited-2');
  await globex.open(globex.button('Continue'));
  await globex.inspect('setup-invited-3');
  await globex.open(globex.button('Start syncing'));
  await globex.see(/⇄ acme|acme →/);
  assert.equal(globex.screens.length, 3, globex.screens.join(', '));
  assert.equal(partner.commands, 1);

  await systems.write('jira', { title: 'Printer jams', labels: 'escalate' });
  await systems.awaitTitle('servicenow', 'Printer jams');
  assert.deepEqual(await systems.titles('jira'), ['Printer jams']);
  assert.ok(!(inviter.output + partner.output).includes(code), 'a log contains the code');
});

test('a provider adds customers without a warning, and gets their requests with their label', async (t) => {
  const systems = await startSystems(t, 'jira', 'servicenow'), { jira, servicenow } = systems.accounts;
  const acme = await (await startUp(t, '--site', 'acme')).openLink();
  for (const customer of ['initech', 'globex']) {
    await acme.goto('/setup');
    await connect(acme, 'Jira', jira);
    await acme.press(acme.button('Another company'));
    await acme.type(acme.field('Short name of the company'), customer);
    await acme.open(acme.button('Test and continue'));
    await acme.select(acme.field(/^Project/), `(${jira.scope.project})`);
    await acme.check(acme.field('We are their provider'));
    await acme.open(acme.button('Continue'));
    await acme.see(`Shares all records where Labels include “${customer}”`);
    await acme.open(acme.button('Continue'));
    await acme.inspect('setup-4-provider');
    assert.deepEqual(await acme.page.locator('.notice.warn').allInnerTexts(), []);
    await acme.open(acme.link(/^Continue$/));
    await acme.open(acme.button('Start syncing'));
  }
  await acme.type(acme.field('Public address'), '127.0.0.1');
  await acme.open(acme.button('Create the code'));
  const globex = await (await startUp(t, (await acme.page.locator('#invitation-code').innerText()).trim())).openLink();
  await connect(globex, 'ServiceNow', servicenow);
  await globex.open(globex.button('Accept and continue'));
  assert.ok(await globex.field('We are their customer').isChecked());
  await globex.open(globex.button('Continue'));
  await globex.open(globex.button('Start syncing'));
  await globex.see('Up to date');

  const key = await systems.write('servicenow', { title: 'Printer jams' });
  await systems.write('servicenow', { key, note: '/escalate' });
  await systems.awaitTitle('jira', 'Printer jams');
  assert.equal((await systems.tickets('jira'))[0].Fields.labels, 'globex');

  await acme.open(acme.link('Done'));
  await acme.open(acme.link('Members and keys'));
  await acme.open(acme.link('Remove globex'));
  await acme.open(acme.button('Remove globex'));
  await acme.goto('/syncs');
  await acme.link('Remove the sync').waitFor();
  await acme.see('Nothing needs your attention');
  await acme.inspect('syncs-customer-removed');
});

test('an interrupted setup has shared nothing, and can be continued or dropped', async (t) => {
  const systems = await startSystems(t, 'jira', 'servicenow'), { jira, servicenow } = systems.accounts;
  await systems.write('jira', { title: 'Printer jams' });
  await systems.write('servicenow', { title: 'Scanner hums' });
  const up = await startUp(t);
  let tab = await up.openLink();
  await connect(tab, 'Jira', jira);
  await connect(tab, 'ServiceNow', servicenow);
  await tab.open(tab.button('Test and continue'));
  const interrupt = async () => {
    await tab.page.close();
    await up.kill();
    await up.run();
    tab = await up.openLink();
    await tab.goto('/setup');
  };
  const mirror = async () => {
    await tab.press(tab.button(/^Jira ?\(connected\)/));
    await tab.button('Change').waitFor();
    await tab.press(tab.button(/^ServiceNow ?\(connected\)/));
    await until('both choices', async () => await tab.page.getByRole('searchbox').count() === 0);
    await tab.open(tab.button('Test and continue'));
    await tab.select(tab.field(/^Project/), `(${jira.scope.project})`);
    await tab.check(tab.field('Mirror'));
    await tab.open(tab.button('Continue'));
  };
  await interrupt();
  await mirror();
  await interrupt();
  await tab.inspect('setup-unfinished');
  await tab.confirm(tab.button('Discard setup'));
  await tab.see('Discarded the setup');
  await mirror();
  await tab.open(tab.button('Continue'));
  await interrupt();
  await tab.open(tab.link(/^Continue with Jira/));
  await tab.open(tab.button('Continue'));
  await tab.press(tab.page.getByText('further check').first());
  await tab.open(tab.button('Run a full dry run'));
  await tab.see('Waiting for a decision');
  await tab.inspect('setup-dry-run');
  await tab.open(tab.link('Back to the check'));
  await tab.open(tab.link(/^Continue$/));
  assert.deepEqual([await systems.titles('jira'), await systems.titles('servicenow')], [['Printer jams'], ['Scanner hums']]);
  await tab.check(tab.field('Existing records too'));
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
  await tab.press(tab.button(/^ServiceNow$/));
  await tab.press(tab.button('Sign in with ServiceNow'));
  await tab.type(tab.field('Client ID'), 'entente');
  await tab.type(tab.field('Address'), `http://127.0.0.1:${vendor.address().port}`);
  await tab.press(tab.page.getByText('Advanced settings'));
  await tab.type(tab.field('Authorization URL'), `http://localhost:${vendor.address().port}/authorize`);
  await tab.inspect('setup-oauth');
  await tab.press(tab.button('Test and continue'));
  await tab.see('Sign in to continue');
  await tab.open(tab.button('Sign in with ServiceNow'));
  await tab.open(tab.link('Allow'));
  await tab.see('You are signed in');
  await tab.confirm(tab.button('Remove system'));
  await tab.see('Removed the system ServiceNow');
});
