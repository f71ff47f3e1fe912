// Finding records, their timelines and actions, and the audit log.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostile, startDemo, until } from './rig.mjs';

async function search(tab, query) {
  await tab.goto('/records');
  await tab.type(tab.field('Your number'), query);
  await tab.open(tab.button('Search'));
}

// submitUntil repeats a confirmation that the agent refuses while the record is being written.
function submitUntil(tab, text, submit) {
  return until(text, async () => {
    await submit();
    return tab.page.getByText(text).count();
  });
}

test('an administrator finds a record, reads its history and changes it', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow');
  const { acme, globex } = await demo.step('conflict');
  const tab = await demo.signIn('acme', { path: '/records' });
  await tab.inspect('records');

  for (const number of [acme.number, globex.number]) {
    await until(`a result for ${number}`, async () => {
      await search(tab, number.toLowerCase());
      return tab.page.getByText('1 record found').count();
    });
  }
  await tab.open(tab.link(acme.title));
  const record = tab.page.url();
  for (const number of [acme.number, globex.number]) assert.match(await tab.link(number).getAttribute('rel'), /noopener/);
  await tab.see('Both sides changed the summary at once. The edit in Jira OPS was replaced.');
  await tab.inspect('record');

  await tab.open(tab.link('Show all'));
  await tab.see('Checkout total ignores the discount code');
  await tab.inspect('record-timeline');

  await tab.goto(record);
  await tab.open(tab.link('Choose a title'));
  await tab.check(tab.field('Checkout total ignores the discount code'));
  await tab.open(tab.button('Use this title on both sides'));
  await tab.goto(record);
  await demo.awaitTicket('globex', { key: globex.key, title: 'Checkout total ignores the discount code' });
  await tab.see('The summary that had been replaced was restored.');

  await demo.editTicket('globex', globex.key, { title: 'A mistake' });
  await demo.awaitTicket('acme', { key: acme.key, title: 'A mistake' });
  await tab.open(tab.link('Show all'));
  await tab.open(tab.button('Undo this edit'));
  await tab.see('1 change of 1 can be reverted');
  await tab.inspect('record-undo-preview');
  await tab.open(tab.button(/^Undo these changes/));
  await demo.awaitTicket('globex', { key: globex.key, title: 'Checkout total ignores the discount code' });

  await tab.open(tab.button('Check now'));
  await tab.see('Checked Jira OPS.');

  await submitUntil(tab, 'is now unlinked', async () => {
    await tab.open(tab.button('Unlink'));
    if (await tab.field('Reason').count()) await tab.open(tab.button('Unlink'));
  });
  await tab.goto(`/records/view?record=${acme.number}&system=${demo.info.acme.connection.name}`);
  await tab.see('It was unlinked');
  await tab.inspect('record-unshared');
  await tab.open(tab.link('Link it again'));
  await tab.open(tab.button('Preview'));
  await tab.inspect('record-link-preview');
  await tab.type(tab.field('Reason'), 'unlinked by mistake');
  await tab.open(tab.button('Link records'));
  await tab.see('is now linked');
  await demo.editTicket('globex', globex.key, { title: 'Linked again' });
  await demo.awaitTicket('acme', { key: acme.key, title: 'Linked again' });

  await tab.goto('/audit');
  for (const action of ['conflicting value restored', 'edits undone', 'record sync requested', 'record unlinked', 'record linked']) {
    assert.match(await tab.page.getByRole('row', { name: action }).first().innerText(), /demo administrator/);
  }
  await tab.inspect('audit');
  await tab.type(tab.field('Action'), 'RECORD LINKED');
  await tab.open(tab.button('Filter'));
  await tab.see('unlinked by mistake');
  assert.equal(await tab.page.locator('tbody tr').count(), 1);
});

test('hostile text is inert, and a stale undo is refused', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,jira'); // only Jira takes a comment's author
  const { key } = await demo.createTicket('globex', { title: 'Harmless' });
  const { number } = await demo.awaitTicket('acme', { title: 'Harmless' });
  const retitle = async (title) => {
    await demo.editTicket('globex', key, { title });
    await demo.awaitTicket('acme', { number, title });
  };
  await demo.editTicket('globex', key, { comment: hostile, author: hostile, priority: 'Highest' }); // an edit for the undo
  await retitle(hostile);
  const tab = await demo.signIn('acme');
  // The rig fails the test if a script runs, or if a direction-changing character is in the text.
  const inspect = async (name) => {
    await tab.seeAfterReload('<script>alert(1)</script><img src=x onerror=alert(2)> [U+202E]txt.exe');
    await tab.inspect(name);
  };

  await search(tab, number);
  await inspect('records-hostile');
  await tab.open(tab.link('=1+1'));
  await tab.see(/=1\+1 .*’s comment on/);
  const record = tab.page.url();
  await inspect('record-hostile');
  await tab.open(tab.link('Show all'));
  await inspect('record-timeline-hostile');
  await tab.goto(record);
  await tab.open(tab.button('Unlink'));
  await inspect('record-unlink');

  await tab.goto('/records/undo');
  await tab.select(tab.field('Edits made at'), 'globex');
  await tab.type(tab.field('Only this record'), number);
  await tab.inspect('record-undo');
  await tab.open(tab.button('Preview'));
  await inspect('record-undo-hostile');
  await retitle(hostile + '!');
  await tab.type(tab.field('Reason'), hostile);
  await tab.open(tab.button(/^Undo these changes/));
  await tab.see(/Reverted [1-9].* and skipped [1-9]/); // the later edit stays

  await tab.goto('/audit');
  await inspect('audit-hostile');
  await tab.focus(tab.link('Export CSV'));
  const [download] = await Promise.all([tab.page.waitForEvent('download'), tab.page.keyboard.press('Enter')]);
  const csv = (await (await download.createReadStream()).toArray()).join('');
  assert.match(csv, /edits undone,"'=1\+1/);
  assert.doesNotMatch(csv, /(^|,)"?=|\p{Bidi_Control}/mu);
});

test('an administrator erases a record', async (t) => {
  const demo = await startDemo(t);
  await demo.createTicket('globex', { title: 'Call kim@customer.example' });
  await demo.awaitTicket('acme', { title: 'Call kim@customer.example' });
  const tab = await demo.signIn('acme');
  await tab.open(tab.link(/^Open /));
  const sync = tab.page.url();
  await tab.see('Call kim@customer.example');
  await tab.goto('/records/person');
  await tab.type(tab.field('E-mail address'), 'kim@customer.example');
  await tab.open(tab.button('Find records'));
  await tab.see('1 record found');
  await tab.inspect('records-person');
  await tab.open(tab.button('Review the erasure'));
  await tab.inspect('records-erase');
  await tab.open(tab.button('Erase permanently'));
  await tab.goto('/records/erasures');
  await tab.seeAfterReload('has dropped the record');
  await tab.inspect('records-erasures');
  for (const page of ['', '?earlier=1', '/records']) {
    await tab.goto(sync + page);
    await tab.see('Fields and rules');
    assert.doesNotMatch(await tab.page.content(), /kim@customer/, `the erased title is on ${sync + page}`);
  }
});

test('a change that waits is retried and skipped on the page of its ticket', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow');
  const { acme } = await demo.step('hold');
  const path = `/records/view?record=${acme.number}`, viewer = await demo.signIn('acme', { role: 'viewer', path });
  await viewer.see('No priority in globex is paired with');
  assert.equal(await viewer.page.locator('#content').getByRole('button').count(), 0);
  await viewer.page.close();

  const tab = await demo.signIn('acme', { path });
  assert.match(await tab.page.locator('#sides tbody tr').first().innerText(), /Priority\s+Lowest\s+Waiting/);
  assert.doesNotMatch(await tab.page.locator('#sides').innerText(), /"content"/, 'the markup of Jira');
  await tab.inspect('record-waiting');
  await tab.open(tab.button('Retry'));
  await tab.see('Retrying 1 issue');
  assert.equal(new URL(tab.page.url()).pathname, '/records/view');
  await tab.confirm(tab.button(/^Skip$/));
  await tab.see('Skipped 1 change');
  await until('the priority to stop waiting', async () => !await tab.button('Retry').count());
  await tab.open(tab.link(/ ⇄ /));
  await tab.page.setViewportSize({ width: 1280, height: 900 });
  assert.equal(await tab.page.evaluate(() => document.documentElement.scrollHeight), 900, 'the page of the sync needs scrolling');
});
