// Visits the screens of docs/manual that need a partner. With SCREENSHOTS, it saves their pictures.
import { execFileSync } from 'node:child_process';
import test from 'node:test';
import { startDemo, startUp } from './rig.mjs';

const content = 'main > *', screen = { width: 1100, height: 640 };

test('a ticket syncs, and the screens of the manual show it', async (t) => {
  const demo = await startDemo(t, '--systems', 'jira,servicenow'), title = 'Invoices show the wrong address';

  await t.test('a comment and a status come back in the tour', async () => {
    const tab = await demo.newTab(demo.url), original = tab.page.locator('.tour-ticket .tour-cell').first();
    await tab.press(tab.button('New ticket at Acme'));
    await tab.type(tab.field('Title'), title);
    await tab.open(tab.button('Create'));
    await tab.see('Answer with a comment');
    await tab.press(tab.button(`Edit ${(await demo.awaitTicket('globex', { title })).number} at Globex`));
    await tab.select(tab.field('Status'), 'In Progress');
    await tab.type(tab.field('Add a comment'), 'We have found the cause.');
    await tab.open(tab.button('Save'));
    for (const text of ['We have found the cause.', 'In Progress']) await original.getByText(text).filter({ visible: true }).waitFor();
    await tab.page.close();
  });

  const tab = await demo.signIn('acme');
  await tab.page.setViewportSize(screen);
  await tab.see('Everything is working');
  await tab.picture('manual/syncs');
  await tab.open(tab.link(/^Open /));
  await tab.open(tab.link('Fields and rules'));
  await tab.picture('manual/fields');
  await tab.open(tab.link('Add a field'));
  await tab.select(tab.field(/^Field in/), 'Due');
  await tab.page.locator('form[data-draft]:not([data-pending])').waitFor();
  await tab.picture('manual/add-field', content);

  await demo.step('conflict');
  await tab.goto('/inbox');
  await tab.open(tab.link(/^The title of an issue was edited on both sides/));
  await tab.see('Use this title on both sides');
  await tab.picture('manual/conflict', content);

  await demo.step('hold');
  await tab.goto('/inbox');
  await tab.open(tab.link(/is paired with “Lowest”/));
  await tab.picture('manual/waiting', content);
  await tab.open(tab.page.locator('.inbox-records').getByRole('link').first());
  await tab.see('Waiting');
  await tab.picture('manual/ticket', '#content > :is(header, table)');

  await demo.createTicket('acme', { title: 'Refund for ann@example.org' });
  await demo.awaitTicket('globex', { title: 'Refund for ann@example.org' });
  await tab.open(tab.link('Find a ticket or record'));
  await tab.open(tab.link('Erase a person’s records'));
  await tab.type(tab.field(/mail/), 'ann@example.org');
  await tab.open(tab.button('Find records'));
  await tab.open(tab.button('Review the erasure'));
  await tab.see('Erase permanently');
  await tab.picture('manual/erase', content);
});

test('an invitation asks for the public address', async (t) => {
  const up = await startUp(t, '--site', 'acme'), tab = await up.openLink();
  execFileSync(process.env.TEST_ENTENTE_BINARY, ['sync', 'invite', 'globex', '--name', 'tickets'], { cwd: up.dir });
  await tab.page.setViewportSize(screen);
  await tab.goto('/syncs/tickets/invite?partner=globex');
  await tab.type(tab.field('Public address'), 'sync.acme.example');
  await tab.picture('manual/invite', content);
});
