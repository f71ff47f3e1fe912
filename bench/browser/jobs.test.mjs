// Sets up each job of the first step with its defaults, and follows the previewed record to the other side.
// The jobs with an escalation and with a partner are in setup.test.mjs.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { chooseJob, connect, pick, startSystems, startUp, until } from './rig.mjs';

async function begin(t, job, ...names) {
  const systems = await startSystems(t, ...names), up = await startUp(t), tab = await up.openLink();
  await chooseJob(tab, job);
  const arrives = (name, type, text) => until(`${text} in ${name}`, async () => (await systems.records(name, type)).includes(text));
  return { systems, accounts: systems.accounts, up, tab, arrives };
}

// preview goes to the third step, unless the tab is there, and checks that the copy shows texts.
async function preview(tab, name, ...texts) {
  if (!tab.page.url().includes('/setup/preview')) {
    await tab.inspect(`job-${name}-connect`);
    await tab.open(tab.button('Show a preview'));
  }
  await tab.see('Add a field');
  const copy = (await tab.page.locator('.copy-row > .side:last-child').allInnerTexts()).join('\n');
  for (const text of texts) assert.ok(copy.includes(text), `the copy lacks ${text}:\n${copy}`);
  await tab.inspect(`job-${name}-preview`);
  return copy;
}

async function start(tab) {
  await tab.open(tab.button('Start syncing'));
  await tab.see('The sync has started');
}

// runStatements answers the question that a database without the tables asks.
async function runStatements(tab, name) {
  await tab.inspect(`job-${name}-connect`);
  await tab.open(tab.button('Show a preview'));
  await tab.see('needs these statements');
  await tab.inspect(`job-${name}-statements`);
  await tab.open(tab.button('Run them and continue'));
}

test('keep two trackers the same, on a real Gitea and a real Redmine', async (t) => {
  const { systems, accounts: { gitea, redmine }, tab } = await begin(t, 'Keep two trackers the same', 'gitea', 'redmine');
  const title = 'Экспорт падает при 10 000 строк / 导出失败';
  const key = await systems.write('gitea', { title, description: '## Steps\n\n1. Open **Billing**\n2. Run `export --all`\n\n```\npanic: index out of range\n```' });
  await systems.write('gitea', { key, comment: 'Still happens on main.' });
  await connect(tab, 'Gitea', { ...gitea, url: `${gitea.url}/${gitea.scope.repository}/issues/1` });
  await connect(tab, 'Redmine', redmine);
  await tab.select(tab.field(/^Project/), redmine.scope.project);
  await preview(tab, 'trackers', title, 'panic: index out of range', 'Still happens on main.');
  await start(tab);
  await systems.awaitTitle('redmine', title);
});

test('follow an upstream project', async (t) => {
  const { systems, accounts: { github, jira }, tab } = await begin(t, 'Follow an upstream project', 'github', 'jira');
  await systems.write('github', { title: 'Unrelated' });
  await systems.write('github', { title: 'Memory leak in the parser', labels: 'track' });
  await connect(tab, 'GitHub', { ...github, url: `${github.url}/${github.scope.repository}/issues` });
  await connect(tab, 'Jira', { ...jira, url: `${jira.url}/browse/${jira.scope.project}-1` });
  await preview(tab, 'track', 'Memory leak in the parser');
  await start(tab);
  await systems.awaitTitle('jira', 'Memory leak in the parser');
  assert.deepEqual(await systems.titles('jira'), ['Memory leak in the parser']);
});

test('sales and marketing', async (t) => {
  const { systems, accounts, tab, arrives } = await begin(t, 'Sales and marketing', 'hubspot', 'salesforce');
  await systems.add('hubspot', 'contact.contact', { email: 'zoe@initech.example', first_name: 'Zoë', last_name: 'Lindqvist', job_title: 'Head of Purchasing' });
  await connect(tab, 'HubSpot', accounts.hubspot);
  await connect(tab, 'Salesforce', accounts.salesforce);
  await tab.field('New people').waitFor();
  await preview(tab, 'sales', 'zoe@initech.example', 'Lindqvist');
  await start(tab);
  await arrives('salesforce', 'contact.contact', 'zoe@initech.example');
});

test('store, inventory and payments', async (t) => {
  const { systems, accounts, tab, arrives } = await begin(t, 'Store, inventory and payments', 'shopify', 'stripe');
  await systems.add('shopify', 'catalog.variant', { sku: 'MUG', title: 'Enamel mug', price: '14 USD' });
  await connect(tab, 'Shopify', accounts.shopify);
  await connect(tab, 'Stripe', accounts.stripe);
  await preview(tab, 'store', 'Enamel mug');
  await start(tab);
  await arrives('stripe', 'catalog.variant', 'MUG');
});

test('calendars, with only the busy times, on a real Radicale', async (t) => {
  const { systems, accounts, tab, arrives } = await begin(t, 'Calendars', 'radicale');
  const series = 'SUMMARY:Secret talks\nLOCATION:Secret room\nDESCRIPTION:Secret plan\nATTENDEE:mailto:secret@example.com\nRRULE:FREQ=WEEKLY\nEND:VEVENT\n' +
    'BEGIN:VEVENT\nUID:talks\nDTSTAMP:20260101T000000Z\nRECURRENCE-ID:20270111T090000Z\nDTSTART:20270111T140000Z\nSUMMARY:Secret, moved\nLOCATION:Secret hotel';
  await systems.add('radicale', 'work', { uid: 'talks', lines: series });
  await systems.add('radicale', 'work', { uid: 'doctor', lines: 'SUMMARY:Secret doctor\nCLASS:PRIVATE' });
  const first = await connect(tab, 'CalDAV', accounts.radicale), second = await pick(tab, /^CalDAV Connected/);
  await tab.select(first.getByLabel(/^Calendar/), 'work');
  await tab.select(second.getByLabel(/^Calendar/), 'shared');
  await tab.check(tab.field('Only busy times'));
  assert.doesNotMatch(await preview(tab, 'calendars', 'Busy'), /secret/i);
  await start(tab);
  for (const text of ['20270111T140000', 'UID:doctor']) await arrives('radicale', 'shared', text);
  assert.doesNotMatch(await systems.records('radicale', 'shared'), /secret/i);
});

test('databases and files, with a real PostgreSQL', async (t) => {
  const { accounts, up, tab, arrives } = await begin(t, 'Databases and files', 'postgres');
  fs.mkdirSync(path.join(up.dir, 'files'), { recursive: true });
  fs.writeFileSync(path.join(up.dir, 'files', 'customers.csv'), 'id,name,city\n1,Müller & Söhne,Köln\n2,山田商事,東京\n');
  await connect(tab, 'CSV files', { url: `file://${path.join(up.dir, 'files')}` });
  await connect(tab, 'PostgreSQL', accounts.postgres);
  await tab.select(tab.field(/^File/), 'customers.csv');
  await tab.open(tab.button('Show a preview'));
  await tab.see('Which column identifies a row?');
  await runStatements(tab, 'databases');
  await preview(tab, 'databases', 'Müller & Söhne');
  await start(tab);
  await arrives('postgres', 'customer', '山田商事');
});

test('post to a chat', async (t) => {
  const { systems, accounts, tab } = await begin(t, 'Post to a chat', 'jira', 'slack');
  await systems.write('jira', { title: 'An old issue' });
  await connect(tab, 'Jira', { ...accounts.jira, url: `${accounts.jira.url}/browse/${accounts.jira.scope.project}-1` });
  await connect(tab, 'Slack', accounts.slack);
  await tab.select(tab.field(/^Channel/), 'tickets');
  await preview(tab, 'chat', 'An old issue');
  await start(tab);
  await systems.write('jira', { title: 'Checkout is down' });
  await until('the message', async () => (await systems.titles('slack')).join().includes('Checkout is down'));
  assert.equal((await systems.titles('slack')).length, 1);
});

test('a CRM as tables, in a real PostgreSQL', async (t) => {
  const { systems, accounts, tab, arrives } = await begin(t, 'Your CRM as SQL tables', 'hubspot', 'postgres');
  await systems.add('hubspot', 'contact.company', { name: 'Initech' });
  await connect(tab, 'HubSpot', accounts.hubspot);
  await connect(tab, 'PostgreSQL', accounts.postgres);
  await runStatements(tab, 'tables');
  await preview(tab, 'tables', 'Initech');
  await start(tab);
  await arrives('postgres', 'company', 'Initech');
});
