// Sets up each job of the first step with its defaults, and follows the previewed record to the other side.
// The jobs with an escalation and with a partner are in setup.test.mjs. With SCREENSHOTS, it saves the pictures of docs/jobs.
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

// showExample turns the preview to the first example that has a text, and returns the text of its copy.
async function showExample(tab, text) {
  const url = new URL(tab.page.url()), hasText = () => tab.page.locator('.copy-row').filter({ hasText: text }).count();
  for (let example = 1; !await hasText(); example++) {
    assert.ok(example <= 3, `no example has ${text}:\n${await tab.page.locator('#content').innerText()}`);
    url.searchParams.set('example', example);
    await tab.page.goto(url.href);
  }
  return (await tab.page.locator('.copy-row > .side:last-child').allInnerTexts()).join('\n');
}

// picture saves the job's picture, of the example that has a text.
async function picture(tab, name, text) {
  await showExample(tab, text);
  await tab.previewPicture(`jobs/${name}`);
}

// preview goes to the third step, unless the tab is there, and checks that the copy of an example shows texts.
async function preview(tab, name, ...texts) {
  if (!tab.page.url().includes('/setup/preview')) {
    await tab.inspect(`job-${name}-connect`);
    await tab.open(tab.button('Show a preview'));
  }
  await tab.see('Add a field');
  const copy = await showExample(tab, texts[0]);
  for (const text of texts) assert.ok(copy.includes(text), `the copy lacks ${text}:\n${copy}`);
  await tab.inspect(`job-${name}-preview`);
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
  const ordinary = await systems.write('gitea', {
    title: 'Invoice export fails above 10,000 rows', description: '1. Open **Billing**\n2. Choose **Export all**\n\nThe download stops with `504 Gateway Timeout`.',
  });
  await systems.write('gitea', { key: ordinary, comment: 'Streaming the rows fixes it. I will send a patch today.' });
  const title = 'Экспорт падает при 10 000 строк / 导出失败';
  const key = await systems.write('gitea', { title, description: '## Steps\n\n1. Open **Billing**\n2. Run `export --all`\n\n```\npanic: index out of range\n```' });
  await systems.write('gitea', { key, comment: 'Still happens on main.' });
  await connect(tab, 'Gitea', { ...gitea, url: `${gitea.url}/${gitea.scope.repository}/issues/1` });
  await connect(tab, 'Redmine', redmine);
  await tab.select(tab.field(/^Project/), redmine.scope.project);
  await preview(tab, 'trackers', title, 'panic: index out of range', 'Still happens on main.');
  await picture(tab, 'trackers', 'Invoice export');
  await start(tab);
  await systems.awaitTitle('redmine', title);
});

test('follow an upstream project', async (t) => {
  const { systems, accounts: { github, jira }, tab } = await begin(t, 'Follow an upstream project', 'github', 'jira');
  await systems.write('github', { title: 'Unrelated' });
  const key = await systems.write('github', {
    title: 'Memory leak in the parser', description: 'Since version 3.2, `parse()` keeps about 2 MB for each file that it has read.', labels: 'bug,track',
  });
  await systems.write('github', { key, comment: 'Confirmed. The fix will be in 3.2.1.' });
  await connect(tab, 'GitHub', { ...github, url: `${github.url}/${github.scope.repository}/issues` });
  await connect(tab, 'Jira', { ...jira, url: `${jira.url}/browse/${jira.scope.project}-1` });
  await preview(tab, 'track', 'Memory leak in the parser');
  await picture(tab, 'track', 'Memory leak');
  await start(tab);
  await systems.awaitTitle('jira', 'Memory leak in the parser');
  assert.deepEqual(await systems.titles('jira'), ['Memory leak in the parser']);
});

test('sales and marketing', async (t) => {
  const { systems, accounts, tab, arrives } = await begin(t, 'Sales and marketing', 'hubspot', 'salesforce');
  await systems.add('hubspot', 'contact.contact', {
    email: 'zoe@initech.example', first_name: 'Zoë', last_name: 'Lindqvist', job_title: 'Head of Purchasing', company_name: 'Initech',
    phone: '+1 512 555 0142', address: 'line1=410 Congress Ave, city=Austin, postal_code=78701, country=US', consent: 'subscribed',
  });
  await connect(tab, 'HubSpot', accounts.hubspot);
  await connect(tab, 'Salesforce', accounts.salesforce);
  await tab.field('New people').waitFor();
  await preview(tab, 'sales', 'zoe@initech.example', 'Lindqvist');
  await picture(tab, 'sales', 'Lindqvist');
  await start(tab);
  await arrives('salesforce', 'contact.contact', 'zoe@initech.example');
});

test('store, inventory and payments', async (t) => {
  const { systems, accounts, tab, arrives } = await begin(t, 'Store, inventory and payments', 'shopify', 'stripe');
  await systems.add('shopify', 'catalog.variant', { sku: 'MUG-12-BLUE', title: 'Enamel mug, 12 oz, blue', price: '14.50 USD' });
  await connect(tab, 'Shopify', accounts.shopify);
  await connect(tab, 'Stripe', accounts.stripe);
  await preview(tab, 'store', 'Enamel mug');
  await picture(tab, 'store', 'Enamel mug');
  await start(tab);
  await arrives('stripe', 'catalog.variant', 'MUG-12-BLUE');
});

test('calendars, with only the busy times, on a real Radicale', async (t) => {
  const { systems, accounts, tab, arrives } = await begin(t, 'Calendars', 'radicale');
  const series = 'SUMMARY:Secret talks\nLOCATION:Secret room\nDESCRIPTION:Secret plan\nATTENDEE:mailto:secret@example.com\nRRULE:FREQ=WEEKLY\nEND:VEVENT\n' +
    'BEGIN:VEVENT\nUID:talks\nDTSTAMP:20260101T000000Z\nRECURRENCE-ID:20270111T090000Z\nDTSTART:20270111T140000Z\nSUMMARY:Secret, moved\nLOCATION:Secret hotel';
  await systems.add('radicale', 'work', { uid: 'talks', lines: series });
  await systems.add('radicale', 'work', { uid: 'doctor', lines: 'SUMMARY:Secret doctor\nCLASS:PRIVATE' });
  await systems.add('radicale', 'work', {
    uid: '7f3a9c52',
    lines: 'DTEND:20270104T103000Z\nSTATUS:CONFIRMED\nSUMMARY:Budget review with Initech\nLOCATION:Conference room 2\nDESCRIPTION:Agree on the prices for next year.',
  });
  const first = await connect(tab, 'CalDAV', accounts.radicale), second = await pick(tab, /^CalDAV Connected/);
  await tab.select(first.getByLabel(/^Calendar/), 'work');
  await tab.select(second.getByLabel(/^Calendar/), 'shared');
  await tab.check(tab.field('Only busy times'));
  await preview(tab, 'calendars', 'Busy');
  assert.doesNotMatch(await showExample(tab, 'Secret'), /secret/i);
  await picture(tab, 'calendars', 'Budget review');
  await start(tab);
  for (const text of ['20270111T140000', 'UID:entente-busy-doctor']) await arrives('radicale', 'shared', text);
  assert.doesNotMatch(await systems.records('radicale', 'shared'), /secret/i);
});

test('databases and files, with a real PostgreSQL', async (t) => {
  const { accounts, up, tab, arrives } = await begin(t, 'Databases and files', 'postgres');
  fs.mkdirSync(path.join(up.dir, 'files'), { recursive: true });
  fs.writeFileSync(path.join(up.dir, 'files', 'customers.csv'), [
    'id,name,email,city,customer_since',
    '1,Harbor Coffee Roasters,orders@harbor.example,Portland,2024-03-18',
    '2,Müller & Söhne,info@mueller.example,Köln,2025-01-07',
    '3,山田商事,info@yamada.example,東京,2025-06-30\n',
  ].join('\n'));
  await connect(tab, 'CSV files', { url: `file://${path.join(up.dir, 'files')}` });
  await connect(tab, 'PostgreSQL', accounts.postgres);
  await tab.select(tab.field(/^File/), 'customers.csv');
  await tab.open(tab.button('Show a preview'));
  await tab.see('Which column identifies a row?');
  await runStatements(tab, 'databases');
  await preview(tab, 'databases', 'Müller & Söhne');
  await picture(tab, 'databases', 'Harbor Coffee');
  await start(tab);
  await arrives('postgres', 'customer', '山田商事');
});

test('post to a chat', async (t) => {
  const { systems, accounts, tab } = await begin(t, 'Post to a chat', 'jira', 'slack');
  await systems.write('jira', { title: 'Gift cards are declined at checkout', description: 'Three customers have reported it since this morning.', priority: 'High' });
  await connect(tab, 'Jira', { ...accounts.jira, url: `${accounts.jira.url}/browse/${accounts.jira.scope.project}-1` });
  await connect(tab, 'Slack', accounts.slack);
  await tab.select(tab.field(/^Channel/), 'tickets');
  await preview(tab, 'chat', 'Gift cards are declined');
  await picture(tab, 'chat', 'Gift cards');
  await start(tab);
  await systems.write('jira', { title: 'Checkout is down' });
  await until('the message', async () => (await systems.titles('slack')).join().includes('Checkout is down'));
  assert.equal((await systems.titles('slack')).length, 1);
});

test('a CRM as tables, in a real PostgreSQL', async (t) => {
  const { systems, accounts, tab, arrives } = await begin(t, 'Your CRM as SQL tables', 'hubspot', 'postgres');
  await systems.add('hubspot', 'contact.company', {
    name: 'Initech', website: 'https://initech.example', phone: '+1 512 555 0100', address: 'line1=410 Congress Ave, city=Austin, postal_code=78701, country=US',
  });
  await connect(tab, 'HubSpot', accounts.hubspot);
  await connect(tab, 'PostgreSQL', accounts.postgres);
  await runStatements(tab, 'tables');
  await preview(tab, 'tables', 'Initech');
  await picture(tab, 'tables', 'Initech');
  await start(tab);
  await arrives('postgres', 'company', 'Initech');
});
