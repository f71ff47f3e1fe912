// The start page of "make run": its tour by hand and by button, and the page of an unpaired demo.
import assert from 'node:assert/strict';
import test from 'node:test';
import { hostile, startDemo } from './rig.mjs';

// edit changes one field of a ticket in the dialog of the start page.
async function edit(tab, ticket, company, label, text) {
  await tab.press(tab.button(`Edit ${ticket.number} at ${company}`));
  await (['Status', 'Priority'].includes(label) ? tab.select(tab.field(label), text) : tab.type(tab.field(label), text));
  await tab.open(tab.button('Save'));
}

test('the tour notices what the user does, and does the rest on request', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow');
  assert.equal(demo.output.match(/http:\/\//g).length, 1, demo.output);
  const tab = await demo.newTab(demo.url);
  await tab.see('not the vendors\' products');
  await tab.inspect('tour-start');

  await tab.press(tab.button('New ticket at Acme'));
  await tab.type(tab.field('Title'), 'Invoices show the wrong address');
  await tab.open(tab.button('Create'));
  await tab.see('Answer with a comment');
  const atAcme = await demo.awaitTicket('acme', { title: 'Invoices show the wrong address' });
  const atGlobex = await demo.awaitTicket('globex', { title: 'Invoices show the wrong address' });
  await tab.see(`${atAcme.number} arrived at Globex as ${atGlobex.number}`);
  const row = await tab.page.locator('.tour-ticket').innerText();
  assert.ok(row.includes(`Acme ${atAcme.number}`) && row.includes(`Globex ${atGlobex.number}`), row);

  await edit(tab, atGlobex, 'Globex', 'Add a comment', 'Which customers are affected?');
  await tab.see('Change its status');
  await tab.page.locator('.tour-ticket .tour-cell').first().getByText('Which customers are affected?').waitFor();
  await tab.inspect('tour-comment');

  await edit(tab, atGlobex, 'Globex', 'Status', 'In Progress');
  await tab.see('Cause a conflict');
  await demo.awaitTicket('acme', { key: atAcme.key, status: 'In Progress' });

  await tab.open(tab.button('Pause Acme'));
  await edit(tab, atAcme, 'Acme', 'Title', 'Invoices use the old address');
  await edit(tab, atGlobex, 'Globex', 'Title', 'Wrong address on invoice');
  await tab.open(tab.button('Resume Acme'));
  await tab.see('Restore the edit that lost');
  await tab.inspect('tour-conflict');
  await tab.open(tab.button('Do it for me'));

  await tab.see('Make a change wait');
  await edit(tab, atAcme, 'Acme', 'Priority', 'Lowest');
  await tab.see('Fix it in the inbox');
  await tab.see('Needs you');
  await tab.open(tab.button('Do it for me'));
  await tab.see('You have finished the tour');
  await tab.see('To connect your own systems, run entente up');
  await demo.awaitTicket('globex', { key: atGlobex.key, priority: '4 - Low' });

  await tab.goto(`${demo.info.acme.page}?key=${atAcme.key}`);
  await tab.inspect('simulator');
  await tab.goto(demo.url);
  await demo.createTicket('globex', { title: hostile });
  await tab.see('<script>alert(1)</script>');
  await tab.inspect('tour-end');

  const [popup] = await Promise.all([tab.page.context().waitForEvent('page'), tab.press(tab.link('Acme\'s console'))]);
  await popup.getByRole('button', { name: 'Sign in' }).waitFor();
  await (await demo.signIn('hub', { role: 'viewer' })).see('Viewer, read-only');
});

test('an unpaired demo shows the settings for the wizard', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow', '--unpaired');
  const tab = await demo.newTab(demo.url);
  await tab.see(demo.info.acme.connection.secret);
  await tab.see(demo.info.globex.connection.url);
  await tab.see('Not syncing yet');
  await tab.inspect('tour-unpaired');
});
