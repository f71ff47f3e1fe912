// The inbox: conflicts, a brake and holds are resolved, and the result arrives in the other system.
import assert from 'node:assert/strict';
import test from 'node:test';
import { hostile, startDemo, until } from './rig.mjs';

test('the inbox resolves conflicts, holds and brakes', async (t) => {
  const demo = await startDemo(t);
  const tab = await demo.signIn('acme', { path: '/inbox' });
  await tab.see('Nothing needs attention');
  await tab.inspect('inbox-empty');
  const { acme, globex } = await demo.step('conflict');
  const open = (title) => tab.open(tab.link(new RegExp(`^${title}`)));

  await t.test('a lost value is restored in both systems', async () => {
    await open('Title: edited on both sides'); // the page is live
    await tab.see('Restore this value'); // a single conflict needs no list
    await tab.goto('/inbox/conflicts');
    await tab.inspect('inbox-conflicts');
    await open('Compare');
    await tab.see('Customer was charged too much');
    await tab.confirm(tab.button('Restore this value'));
    const title = 'Checkout total ignores the discount code';
    await demo.awaitTicket('acme', { key: acme.key, title });
    await demo.awaitTicket('globex', { key: globex.key, title });
    await tab.see('No more conflicts');
  });

  await t.test('a stale decision is refused, and a value is kept', async () => {
    await demo.step('conflict');
    await tab.goto('/inbox');
    await open('Title: edited on both sides');
    await tab.inspect('inbox-conflict');
    const title = `Checkout total ignores the gift card ${hostile}`;
    await demo.editTicket('globex', globex.key, { title });
    await demo.awaitTicket('acme', { key: acme.key, title });
    await tab.confirm(tab.button('Restore this value'));
    await tab.see('nothing was done');
    await tab.inspect('inbox-conflict-changed');
    await tab.confirm(tab.button('Keep this value'));
    await tab.see('No more conflicts');
    const partner = await demo.signIn('globex', { path: '/inbox/conflicts' });
    await partner.see('No more conflicts');
    await partner.page.close();
    for (const [site, { key }] of Object.entries({ acme, globex })) {
      assert.equal((await demo.awaitTicket(site, { key })).title, title);
    }
  });

  await t.test('a brake is approved', async () => {
    await demo.step('hold');
    for (let i = 1; i <= 42; i++) await demo.createTicket('acme', { title: `Imported ${i}` }); // the limit is 40
    await tab.goto('/inbox');
    await tab.see('New local records were stopped');
    await tab.inspect('inbox');
    await open('New local records were stopped');
    await tab.inspect('inbox-brake');
    await until('the approval', async () => { // it is refused if the agent has stopped more records meanwhile
      await tab.confirm(tab.button('Approve'));
      return new URL(tab.page.url()).pathname === '/inbox';
    });
    await demo.awaitTicket('globex', { title: 'Imported 42' });
  });

  await t.test('a hold is fixed, and the value arrives in the other system', async () => {
    await tab.goto('/syncs');
    await tab.open(tab.link(/^Open /));
    await tab.page.locator('#not-in-sync').getByText('Priority: a value has no counterpart').first().waitFor();
    await tab.inspect('sync-not-in-sync');
    await open('Open the inbox');
    await open('Priority: a value has no counterpart');
    await tab.inspect('inbox-holds');
    await tab.check(tab.field(`Select ${acme.number}`));
    await tab.open(tab.button('Retry selected'));
    await tab.see('Retrying 1 change');
    await open('Priority: a value has no counterpart'); // the cause remains
    await open('Map “Lowest”');
    await tab.inspect('inbox-fix');
    await tab.open(tab.button('Save and retry'));
    await tab.see('This field is required');
    await tab.select(tab.field('Shared value'), 'low');
    await tab.open(tab.button('Save and retry'));
    await tab.see('Mapped “Lowest”');
    assert.notEqual(globex.priority, '4 - Low');
    await demo.awaitTicket('globex', { key: globex.key, priority: '4 - Low' });
    await tab.see('Nothing needs attention');
  });
});
