// Switching from another sync tool, which has left pairs of tickets in Zendesk and Jira.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import test from 'node:test';
import { hostile, startSimulator, startUp, until } from './rig.mjs';

const titles = [
  'Invoice export times out for accounts with more than 10,000 line items since the last update, but only when the locale is de-CH',
  'NullPointerException in com.acme.billing.export.InvoiceLineItemAggregationStrategyFactory.createDefaultStrategy(Unknown Source)',
  '請求書のエクスポートが「504 Gateway Timeout」で失敗する',
  hostile,
];

async function write(system, fields) {
  const response = await fetch(`${system}/_sim/`, { method: 'POST', body: new URLSearchParams(fields), redirect: 'manual' });
  assert.equal(response.status, 303, await response.text());
  return new URL(response.headers.get('location'), system).searchParams.get('key');
}

const contents = async (system) => (await fetch(`${system}/_sim/tickets.json`)).text();
const count = (text, part) => text.split(part).length - 1;

test('the pairs of another tool are matched, and the sync starts without duplicates', async (t) => {
  const [zendesk, jira] = await Promise.all(['zendesk', 'jira'].map((name) => startSimulator(t, '--connector', name, '--listen', '127.0.0.1:0', '--no-limits')));
  const tickets = [];
  for (const title of titles) {
    const key = await write(zendesk, { title, description: 'It fails.', comment: 'Old question' });
    await write(jira, { title, description: `It fails.\n\n┆Issue is synchronized with ${zendesk}/agent/tickets/${key} by Unito`, comment: '➤ Ann Lee commented:\n\nOld question' });
    tickets.push(key);
  }
  await write(zendesk, { title: 'Escalated today', labels: 'escalate' });

  const up = await startUp(t);
  const entente = (input, ...args) => execFileSync(process.env.TEST_ENTENTE_BINARY, args, { cwd: up.dir, input, stdio: 'pipe' });
  entente('simulated-client-secret', 'sync', 'connect', 'zendesk', '--url', zendesk, '--client-id', 'entente', '--secret-file', '-');
  entente('sync-token', 'sync', 'connect', 'jira', '--url', jira, '--username', 'sync@example.com', '--secret-file', '-');
  entente('', 'sync', 'create', 'zendesk', 'jira:OPS', '--name', 'bugs', '--no-start');

  const tab = await up.openLink();
  await tab.goto('/setup/match?sync=bugs');
  await tab.see('Suggested, because it has one in 4 records');
  await tab.inspect('match-question');

  const file = `Issue,Ticket\r\nOPS-1,${tickets[0]}\r\nOPS-2,${tickets[1]}\r\nOPS-3,${tickets[1]}\r\nOPS-44,${tickets[3]}\r\n`;
  await tab.field('CSV file').setInputFiles({ name: 'pairs.csv', mimeType: 'text/csv', buffer: Buffer.from(file) });
  await tab.open(tab.button('Count matches in file'));
  await tab.see('Line 5: Not found in Jira OPS');
  await tab.inspect('match-problems');

  await tab.open(tab.link('Match another way'));
  await tab.open(tab.button('Count matches by field'));
  await tab.see('4 of 5 tickets are already in Jira OPS');
  await tab.inspect('match-counts');
  await tab.picture('manual/match', '#content');
  await tab.open(tab.button('Link 4 pairs and start syncing'));
  await tab.see('The sync has started');

  await until('the copy of the ticket without a match', async () => (await contents(jira)).includes('Escalated today'));
  await write(zendesk, { key: tickets[0], comment: 'New question' });
  await until('the new comment', async () => (await contents(jira)).includes('New question'));
  for (const system of [zendesk, jira]) {
    const text = await contents(system);
    assert.deepEqual([JSON.parse(text).length, count(text, 'Old question')], [5, 4], text);
  }

  await tab.goto('/records/links?pact=bugs');
  await tab.see('Download the links of Zendesk');
  await tab.inspect('match-running');
  await tab.picture('manual/links', '#content');
  await tab.field('CSV file').setInputFiles({ name: 'pairs.csv', mimeType: 'text/csv', buffer: Buffer.from(`\ufeffOPS-1;${tickets[0]}\r\n`) });
  await tab.open(tab.button('Count matches in file'));
  await tab.open(tab.button('Link 1 pair'));
  await tab.see('Linked 1 pair');
});
