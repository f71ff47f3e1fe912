// The setup wizard from its first step to a synced ticket, and the Connections pages.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test from 'node:test';
import { hostile, startDemo } from './rig.mjs';

async function fillConnection(tab, { url, username, secret }) {
  await tab.type(tab.field('Address'), url);
  await tab.type(tab.field(/User name|E-mail address/), username);
  await tab.type(tab.field(/Password|API token/), secret);
}

async function connect(tab, product, connection) {
  await tab.open(tab.link(new RegExp(`^${product}$`)));
  await fillConnection(tab, connection);
  await tab.open(tab.button('Test and continue'));
  await tab.see('accepts the credentials');
}

// toPreview does steps 3 and 4.
async function toPreview(tab, label, scope) {
  await tab.select(tab.field(label), scope);
  await tab.open(tab.button('Continue'));
  await tab.see('has drafted a mapping');
  await tab.open(tab.button('Continue'));
  await tab.see('Would be shared');
}

async function start(tab, choice) {
  await tab.open(tab.link(/^Continue$/));
  await tab.check(tab.field(choice));
  await tab.open(tab.button('Start syncing'));
}

// copyExisting answers the question that an agent asks if both systems have old tickets.
async function copyExisting(tab) {
  await tab.goto('/inbox');
  await tab.seeAfterReload('Both sides already have records');
  await tab.open(tab.link(/Both sides already have records/));
  await tab.confirm(tab.button('Copy all'));
}

test('two administrators go from an invitation to a synced ticket', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow', '--unpaired');
  const jira = demo.info.acme.connection;
  await demo.createTicket('acme', { title: 'Printer jams' });
  await demo.createTicket('acme', { title: hostile });
  await demo.createTicket('globex', { title: 'Older than the sync' });

  const acme = await demo.signIn('acme', { path: '/connections' });
  await acme.open(acme.link('Connect a system'));
  await acme.inspect('setup-system');
  await acme.open(acme.link(/^Jira$/));
  await fillConnection(acme, { ...jira, username: 'nobody@example.com' });
  await acme.press(acme.button('Test and continue'));
  await acme.see('does not accept the credentials');
  assert.ok(!(await acme.page.content()).includes(jira.secret), 'the page contains the secret');
  await acme.inspect('setup-connect');
  await acme.type(acme.field('E-mail address'), jira.username); // the browser has kept the secret
  await acme.open(acme.button('Test and continue'));

  // The inviter finishes while the invitation is open, and is interrupted once.
  await acme.open(acme.link('Invite a partner'));
  await acme.type(acme.field('site name'), 'globex');
  await acme.open(acme.button('Continue'));
  await acme.open(acme.button('Create the invitation'));
  const code = await acme.page.locator('#invitation-code').innerText();
  await acme.open(acme.link(/^Continue$/));
  await acme.inspect('setup-scope');
  await acme.select(acme.field('Project'), `(${jira.scope.project})`);
  await acme.open(acme.button('Continue'));
  await acme.goto('/setup');
  await acme.open(acme.link('Continue with jira'));
  await acme.open(acme.button('Continue'));
  await acme.see('Printer jams');
  await acme.inspect('setup-preview');
  await acme.open(acme.link(/^Continue$/));
  await acme.check(acme.field('Existing records too'));
  await acme.inspect('setup-start');
  await acme.open(acme.button('Start syncing'));
  await acme.see('as soon as your partner has joined');

  const globex = await demo.signIn('globex', { path: '/setup' });
  await connect(globex, 'ServiceNow', demo.info.globex.connection);
  await globex.open(globex.link('Accept an invitation'));
  await globex.type(globex.field('Invitation code'), code);
  await globex.open(globex.button('Show the invitation'));
  await globex.open(globex.button('Accept and continue'));
  await toPreview(globex, 'Table', 'incident');
  await globex.seeAfterReload('Run a full dry run');
  await globex.open(globex.button('Run a full dry run'));
  await globex.see('Created in servicenow');
  await globex.inspect('setup-dry-run');
  const titles = async (site) => (await demo.tickets(site)).map((ticket) => ticket.title);
  assert.ok(!(await titles('globex')).includes('Printer jams'), 'a ticket has synced before the start');
  await start(globex, 'Only from now on');
  await copyExisting(globex);

  await demo.awaitTicket('globex', { title: 'Printer jams' });
  await demo.createTicket('globex', { title: 'Newer than the sync' });
  await demo.awaitTicket('acme', { title: 'Newer than the sync' });
  assert.ok(!(await titles('acme')).includes('Older than the sync'), 'an existing ticket was shared');

  await acme.goto('/connections');
  await acme.see('Connected');
  await acme.inspect('connections');
  await acme.open(acme.link('Details of jira'));
  await acme.open(acme.link('Replace secret'));
  await acme.type(acme.field('API token'), jira.secret);
  await acme.open(acme.button('Test and save'));
  await acme.open(acme.button('Test connection'));
  await acme.see('accepts the credentials');
  await acme.inspect('connection');
  await acme.open(acme.link('Edit'));
  await acme.type(acme.field('Address'), demo.info.globex.connection.url);
  await acme.press(acme.button('Test and save'));
  await acme.see('Enter it again');
  await acme.see('This is the same system');
  assert.ok(!demo.output.includes(jira.secret), 'the log contains the secret');
});

test('one administrator syncs two systems, and signs in with OAuth', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow', '--unpaired');
  await demo.createTicket('acme', { title: 'Printer jams' });
  const tab = await demo.signIn('acme', { path: '/setup' });
  await connect(tab, 'Jira', demo.info.acme.connection);
  await tab.open(tab.link('Sync two of your own systems'));
  await tab.open(tab.button('Continue'));
  await tab.open(tab.button('Create the pact'));
  await toPreview(tab, 'Project', `(${demo.info.acme.connection.scope.project})`);
  await start(tab, 'Existing records too');
  await tab.see('Now choose the system that it syncs with');
  await connect(tab, 'ServiceNow', demo.info.globex.connection);
  await toPreview(tab, 'Table', 'incident');
  await start(tab, 'Only from now on');
  await copyExisting(tab);
  await demo.awaitTicket('globex', { title: 'Printer jams' });

  // A stand-in for a vendor's OAuth server. As localhost, it is another site than the console.
  const vendor = http.createServer((request, response) => {
    const query = new URL(request.url, 'http://vendor').searchParams;
    response.setHeader('Content-Type', request.method === 'POST' ? 'application/json' : 'text/html');
    response.end(request.method === 'POST' ? JSON.stringify({ access_token: 'a', refresh_token: 'r', token_type: 'Bearer' })
      : `<a href="${query.get('redirect_uri')}?code=granted&state=${query.get('state')}">Allow</a>`);
  }).listen(0, '127.0.0.1');
  t.after(() => vendor.close());
  await once(vendor, 'listening');
  await tab.goto('/setup/connect?connector=servicenow');
  await tab.open(tab.link('Sign in with ServiceNow'));
  await tab.type(tab.field('Address'), `http://127.0.0.1:${vendor.address().port}`);
  await tab.type(tab.field('Client ID'), 'entente');
  await tab.press(tab.page.getByText('Advanced settings'));
  await tab.type(tab.field('Authorization URL'), `http://localhost:${vendor.address().port}/authorize`);
  await tab.inspect('setup-oauth');
  await tab.open(tab.button('Save and continue'));
  await tab.open(tab.button('Sign in with ServiceNow'));
  await tab.open(tab.link('Allow'));
  await tab.see('You are signed in');
  await tab.confirm(tab.button('Remove connection'));
  await tab.see('Removed the connection servicenow-2');
});
