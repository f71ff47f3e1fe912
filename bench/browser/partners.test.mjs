// Two companies change their sync: a field, the terms, a pause, and its end.
import assert from 'node:assert/strict';
import test from 'node:test';
import { hostile, startDemo, until } from './rig.mjs';

test('partners change a pact, pause it and leave it', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,jira');
  const acme = await demo.signIn('acme'), globex = await demo.signIn('globex');
  await acme.open(acme.link(/^Open /));
  await globex.open(globex.link(/^Open /));
  const sync = new URL(acme.page.url()).pathname;
  const openMembers = async (tab) => {
    await tab.goto(`${sync}/settings`);
    await tab.open(tab.link('Members and keys'));
  };
  for (const tab of [acme, globex]) await tab.open(tab.link('Fields and rules'));

  // Two fields in a row make one proposal, and the sync keeps running until it is accepted.
  for (const field of ['External ID', 'Cost']) {
    await acme.open(acme.link('Add a field'));
    await acme.select(acme.field(/^Field in/), field);
    await acme.page.locator('#add:not([data-pending])').waitFor();
    await acme.open(acme.button('Propose to globex'));
    await acme.see('Proposed the change to globex');
  }
  assert.equal(await acme.page.getByText('Waiting for an answer').count(), 2);
  await acme.inspect('sync-proposed');
  await demo.createTicket('acme', { title: 'Under version 1' });
  await demo.awaitTicket('globex', { title: 'Under version 1' });

  await globex.see('acme proposes to add the field Cost and add the field External id');
  await until('the first proposal to be withdrawn', async () => await globex.page.getByRole('link', { name: 'Review the change' }).count() === 1);
  await globex.inspect('sync-proposal');
  await globex.open(globex.link('Review the change'));
  assert.match(await globex.page.locator('ins').last().innerText(), /type: text/);
  await globex.select(globex.field('Your field for External id'), 'Root Cause');
  await globex.select(globex.field('Your field for Cost'), 'Not synced');
  await globex.inspect('partners-proposal');
  await globex.open(globex.button('Accept the change'));
  await globex.see('Version 2 has taken effect');
  await globex.open(globex.link('Fields and rules'));
  await globex.page.getByRole('row', { name: /Root Cause Both ways External id/ }).waitFor();
  await acme.page.getByRole('row', { name: /External ID Both ways External id/ }).waitFor();
  await acme.page.getByRole('row', { name: /Cost Both ways Cost/ }).waitFor();

  // This proposal would stop both systems. It is withdrawn while the partner reads it.
  await openMembers(acme);
  await acme.open(acme.link('Edit as YAML'));
  await acme.type(acme.field('The terms'), (await acme.field('The terms').inputValue()).replace(/^ {2}priority:.*\n/m, ''));
  await acme.inspect('partners-change');
  await acme.open(acme.button('Review the change'));
  await acme.see('stops syncing until you');
  await acme.inspect('partners-review');
  await acme.type(acme.field('Comment'), hostile);
  await acme.open(acme.button('Send the proposal'));
  await globex.open(globex.link('Review the change'));
  await acme.goto(`${sync}/fields`);
  await acme.open(acme.link('See the change'));
  await acme.open(acme.button('Withdraw'));
  await globex.see('Removes the field priority');
  await demo.createTicket('acme', { title: 'Under version 2' });
  await demo.awaitTicket('globex', { title: 'Under version 2' });
  await globex.open(globex.button('Accept the change'));
  await globex.see(/no longer open|has rejected/);
  await globex.goto(sync);

  await acme.open(acme.link(/^Pause$/));
  await acme.type(acme.field('Reason'), 'Private reason');
  await acme.type(acme.field('Message'), 'Back after the upgrade');
  await acme.open(acme.button('Pause syncing'));
  await acme.see('Private reason');
  await acme.inspect('sync-paused');
  await globex.see('Back after the upgrade');
  assert.doesNotMatch(await globex.page.content(), /Private reason/);
  await demo.createTicket('acme', { title: 'During the pause' });
  await acme.open(acme.button('Resume'));
  await demo.awaitTicket('globex', { title: 'During the pause' });

  await openMembers(acme);
  await acme.confirm(acme.button('Replace keys'));
  await acme.see('encrypted with new keys');
  await acme.inspect('partners-pact');
  await openMembers(globex);
  await globex.open(globex.link('Leave the sync'));
  await globex.see('The sync ends permanently');
  await globex.type(globex.field('Reason'), 'The contract has ended');
  await globex.inspect('partners-leave');
  await globex.open(globex.button('Leave the sync'));
  await globex.see('You have left sync');
  await acme.see('The contract has ended');
  await acme.inspect('partners-ended');
});
