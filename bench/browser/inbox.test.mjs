// The inbox: six kinds of item are resolved, each without leaving it, and the result arrives in the other system.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { hostile, startDemo, until } from './rig.mjs';

// edit replaces text in a file that is named relative to a site's agent.yaml. The agent loads the file by itself.
function edit(site, name, from, to) {
  const file = path.join(path.dirname(site.file), name), text = fs.readFileSync(file, 'utf8');
  assert.ok(text.includes(from), `${file} lacks ${from}`);
  fs.writeFileSync(file, text.replace(from, to));
}

// openItem waits until the inbox lists an item, and opens it.
async function openItem(tab, headline) {
  const link = tab.page.getByRole('navigation', { name: 'What needs you' }).getByRole('link', { name: headline });
  await until(`the item ${headline}`, async () => await tab.goto('/inbox') && link.count());
  await tab.open(link);
}

// resolve runs steps, and fails if they operate a control on any other page than that of the open item.
async function resolve(tab, steps) {
  const { pathname } = new URL(tab.page.url());
  tab.screens = [];
  await steps();
  assert.deepEqual(tab.screens, [pathname]);
}

async function wantGone(tab, headline) {
  await until(`${headline} to leave the list`, async () => await tab.goto('/inbox') && !await tab.page.getByText(headline).count());
}

test('the inbox resolves each kind of item in place', async (t) => {
  const demo = await startDemo(t);
  const tab = await demo.signIn('acme', { path: '/inbox' });
  await tab.see('Nothing needs you');
  await tab.inspect('inbox-empty');
  const { acme, globex } = await demo.step('conflict');
  const conflict = 'The title of an issue was edited on both sides at once';

  await t.test('a replaced value is restored in both systems', async () => {
    await tab.see(conflict); // the page is live
    await openItem(tab, conflict);
    await tab.inspect('inbox-conflict');
    const title = 'Checkout total ignores the discount code';
    await resolve(tab, async () => {
      await tab.check(tab.field(title));
      await tab.open(tab.button('Use this title on both sides'));
    });
    await tab.see('Restored the title');
    await demo.awaitTicket('acme', { key: acme.key, title });
    await demo.awaitTicket('globex', { key: globex.key, title });
    await wantGone(tab, conflict);
  });

  await t.test('a stale decision is refused, and the current value is kept', async () => {
    await demo.step('conflict');
    await openItem(tab, conflict);
    const title = `Checkout total ignores the gift card ${hostile}`;
    await demo.editTicket('globex', globex.key, { title });
    await demo.awaitTicket('acme', { key: acme.key, title });
    await tab.open(tab.button('Use this title on both sides'));
    await tab.see('nothing was done');
    await tab.inspect('inbox-conflict-changed');
    await tab.open(tab.button('Use this title on both sides'));
    await wantGone(tab, conflict);
    const partner = await demo.signIn('globex', { path: '/inbox' });
    await wantGone(partner, 'edited on both sides');
    await partner.page.close();
    for (const [site, { key }] of Object.entries({ acme, globex })) {
      assert.equal((await demo.awaitTicket(site, { key })).title, title);
    }
  });

  await t.test('a mass change is approved', async () => {
    await demo.step('hold');
    for (let i = 1; i <= 48; i++) { // the limit is 40
      await demo.createTicket('acme', { title: `Imported ${i}: invoice export times out for accounts with more than 10,000 line items (請求書)` });
    }
    const headline = 'More issues were created in Jira OPS than the hourly limit';
    await openItem(tab, headline);
    await tab.seeAfterReload('Show 6 more');
    await tab.see(/^Imported \d+: invoice export/);
    await tab.inspect('inbox-approval');
    await resolve(tab, () => tab.confirm(tab.button('Copy 11 issues to globex')));
    await until('the last ticket', async () => (await demo.tickets('globex')).some(({ title }) => title.startsWith('Imported 48:')));
    await wantGone(tab, headline);
  });

  await t.test('a value is paired, and arrives in the other system', async () => {
    const headline = 'No priority in globex is paired with “Lowest”';
    await tab.goto('/syncs');
    await tab.open(tab.link(/^Open /));
    await tab.see(headline);
    await tab.inspect('sync-with-item');
    await tab.open(tab.page.locator('#problems').getByRole('link').first());
    await tab.inspect('inbox-pair');
    await resolve(tab, async () => {
      await tab.open(tab.button('Save and retry 1 issue'));
      await tab.see('This field is required');
      await tab.select(tab.field('set globex to'), 'low');
      await tab.open(tab.button('Save and retry 1 issue'));
    });
    assert.notEqual(globex.priority, '4 - Low');
    await demo.awaitTicket('globex', { key: globex.key, priority: '4 - Low' });
    await wantGone(tab, headline);
  });

  await t.test('a status that the system no longer has is replaced', async (t) => {
    const partner = await demo.signIn('globex', { path: '/inbox' }), headline = 'ServiceNow incident no longer has the status “Fixed”';
    t.after(() => partner.page.close());
    edit(demo.info.globex, 'bindings/globex.yaml', 'in_progress: ["2", "3"]', 'in_progress: [Fixed, "2", "3"]');
    await until('the new rules', async () => await partner.goto('/mappings/servicenow') && (await partner.page.content()).includes('Fixed'));
    await until('the rules to be in effect', () => fs.readFileSync(path.join(path.dirname(demo.info.globex.file), 'data/audit.jsonl'), 'utf8').includes('reloaded'));
    await demo.editTicket('acme', acme.key, { status: 'In Progress' });
    await openItem(partner, headline);
    await partner.see(`${globex.number} in ServiceNow incident still has “New”`);
    await partner.inspect('inbox-status');
    await resolve(partner, async () => {
      await partner.select(partner.field('set ServiceNow incident to'), 'On Hold');
      await partner.open(partner.button('Save and retry 1 ticket'));
    });
    await demo.awaitTicket('globex', { key: globex.key, status: 'On Hold' });
    await wantGone(partner, headline);
  });

  await t.test('a rejected token is replaced', async () => {
    const { secret } = demo.info.acme.connection, headline = 'Jira no longer accepts Entente’s sign-in';
    fs.writeFileSync(path.join(path.dirname(demo.info.acme.file), 'secrets/jira'), 'expired');
    await openItem(tab, headline);
    await tab.see('This sync has stopped.');
    await tab.inspect('inbox-token');
    await resolve(tab, async () => {
      await tab.type(tab.field(/token|password/i), 'mistyped');
      await tab.open(tab.button('Save and resume'));
      await tab.page.locator('[data-form-error]').waitFor();
      await tab.type(tab.field(/token|password/i), secret);
      await tab.open(tab.button('Save and resume'));
    });
    await tab.see('Jira is catching up');
    await wantGone(tab, headline);
    await demo.editTicket('acme', acme.key, { title: 'After the new token' });
    await demo.awaitTicket('globex', { key: globex.key, title: 'After the new token' });
  });

  await t.test('a file that is too large is skipped', async () => {
    const headline = 'A file is too large to be copied to globex', body = new FormData(), audit = path.join(path.dirname(demo.info.acme.file), 'data/audit.jsonl');
    const reloads = () => fs.readFileSync(audit, 'utf8').split('reloaded').length, before = reloads();
    edit(demo.info.acme, 'bindings/acme.yaml', '{field: attachments}', '{field: attachments, all_files: true, system_max: 10 KiB}');
    await until('the rules to be in effect', () => reloads() > before);
    const Authorization = `Basic ${btoa(`alice@example.com:${demo.info.acme.user_token}`)}`;
    body.append('file', new Blob([new Uint8Array(48_000)]), 'export-trace.har');
    const response = await fetch(`${demo.info.acme.connection.url}/rest/api/3/issue/${acme.number}/attachments`, {
      method: 'POST', body, headers: { Authorization, 'X-Atlassian-Token': 'no-check' },
    });
    assert.ok(response.ok, await response.text());
    const comment = { type: 'doc', version: 1, content: [{ type: 'paragraph', content: [{ type: 'text', text: 'The trace is attached.' }] }] };
    const commented = await fetch(`${demo.info.acme.connection.url}/rest/api/3/issue/${acme.number}/comment`, { // or the file waits for a comment
      method: 'POST', body: JSON.stringify({ body: comment }), headers: { Authorization, 'Content-Type': 'application/json' },
    });
    assert.ok(commented.ok, await commented.text());
    await openItem(tab, headline);
    await tab.see('export-trace.har (48 kB)');
    await tab.inspect('inbox-file');
    await resolve(tab, () => tab.confirm(tab.button('Skip this file')));
    await tab.see('Nothing needs you');
    await tab.open(tab.link('Also show what was skipped'));
    await tab.see(headline);
  });
});
