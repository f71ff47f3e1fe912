// The list of syncs and the page of one, backfills and the hub page, and the banners for an unreachable system, hub or agent.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import test from 'node:test';
import { hostile, startDemo, until } from './rig.mjs';

// Nothing listens on this port, which is reserved for a protocol that is no longer used.
const closed = '127.0.0.1:1';

test('syncs, backfills and hub page', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow');
  const acme = await demo.signIn('acme');
  const pact = (await acme.link(/^Open /).getAttribute('href')).split('/').at(-1);
  const number = async (locator) => Number((await locator.innerText()).replace(/\D/g, ''));
  const linked = () => number(acme.page.locator('.sync-list p'));
  const openExisting = async () => {
    await acme.open(acme.link(/^Issues$/));
    await acme.open(acme.link('Existing issues'));
  };
  let tickets;

  await t.test('the pages show an edit without a reload', async () => {
    await demo.createTicket('globex', { title: 'Invoices show the wrong address' });
    await demo.awaitTicket('acme', { title: 'Invoices show the wrong address' });
    await until('all tickets to be linked', async () => {
      tickets = (await demo.tickets('acme')).length;
      return await linked() === tickets && (await demo.tickets('globex')).length === tickets;
    });
    await acme.see('Everything is working');
    await acme.inspect('syncs');
    await acme.open(acme.link(/^Open /));
    await acme.see(/^[1-9]\d* changes in 24 hours/);
    await acme.see(/^INC\d+ at globex was copied as OPS-\d+\.$/);
    await acme.inspect('sync-partner');
    await acme.open(acme.link(/^Issues$/));
    await acme.open(acme.button('Verify now'));
    await acme.see(`${tickets} tickets in sync.`);
    await acme.inspect('sync-records');
  });

  await t.test('a dry run has a report', async () => {
    await openExisting();
    await acme.open(acme.link('Sync existing records'));
    await acme.type(acme.field('Only records that match'), 'it.nonsense ==');
    await acme.open(acme.button('Start dry run'));
    assert.equal(await acme.field('Only records that match').getAttribute('aria-invalid'), 'true');
    await acme.inspect('backfill-form');
    await acme.type(acme.field('Only records that match'), '');
    await acme.open(acme.button('Start dry run'));
    await acme.focus(acme.button('Sync these records'));
    await acme.see(`${tickets} of ${tickets} records`);
    await acme.inspect('backfill-report');
    const [download] = await Promise.all([acme.page.waitForEvent('download'), acme.press(acme.link('Download report'))]);
    assert.match(fs.readFileSync(await download.path(), 'utf8'), new RegExp(`,Unchanged,${tickets},`));
  });

  await t.test('a pause holds up a backfill, and the partner sees it', async (t) => {
    const globex = await demo.signIn('globex', { role: 'viewer' });
    t.after(() => globex.page.close());
    await acme.goto(`/syncs/${pact}`);
    await acme.open(acme.link(/^Pause$/));
    await acme.type(acme.field('Message to your partners'), hostile);
    await acme.inspect('sync-pause');
    await acme.open(acme.button('Pause syncing'));
    await acme.see('Paused by');

    await openExisting();
    await acme.confirm(acme.button('Sync these records'));
    await acme.see(/Waiting because .* is paused/);
    await acme.inspect('backfill-waiting');
    await acme.open(acme.button('Pause'));
    await acme.open(acme.button('Resume'));

    await globex.see('acme has paused this sync');
    await globex.see('<script>alert(1)</script>');
    assert.equal(await globex.link('Pause').count(), 0);
    await globex.inspect('syncs-partner-paused');

    await acme.open(acme.link('Resume it under Syncs'));
    await acme.open(acme.link(/^Open /));
    await acme.open(acme.button(/^Resume Jira/));
    await openExisting();
    await acme.see('Finished');
  });

  await t.test('the hub page has sites and pacts, but no record data', async (t) => {
    const hub = await demo.signIn('hub', { role: 'viewer' });
    t.after(() => hub.page.close());
    await hub.see('The hub is healthy');
    await hub.page.getByRole('row', { name: /globex.*Online/ }).waitFor();
    await hub.page.getByRole('row', { name: new RegExp(`${pact}.*Active.*acme, globex`) }).waitFor();
    assert.doesNotMatch(await hub.page.locator('#hub-nodes').innerText(), /Unknown/);
    assert.doesNotMatch(await hub.page.content(), /Invoices/);
    await hub.inspect('hub');
  });

  await t.test('outages show a banner and keep the data', async () => {
    const { file, connection } = demo.info.acme, settings = fs.readFileSync(file, 'utf8');
    await acme.open(acme.link(/^Syncs/));
    fs.writeFileSync(file, settings.replace(new URL(connection.url).host, closed).replace(demo.info.hub.address, closed));
    await acme.page.locator('#banners').getByText('Entente cannot reach').waitFor();
    for (const name of ['its sync server', 'Jira']) await acme.page.locator('#problems').getByRole('heading', { name: `Entente cannot reach ${name}` }).waitFor();
    assert.equal(await linked(), tickets);
    await acme.inspect('syncs-outage');

    fs.writeFileSync(file, settings.replace(new URL(connection.url).host, closed));
    await acme.page.locator('#banners').getByText('Entente cannot reach Jira').waitFor();

    acme.expectedErrors.push(/net::ERR_/);
    demo.process.kill('SIGKILL');
    await acme.see('This page cannot be updated');
    assert.equal(await linked(), tickets);
  });
});
