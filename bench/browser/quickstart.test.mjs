// Follows docs/quickstart.md and then the manual's steps for that sync. With SCREENSHOTS, it saves their pictures,
// and the frames of the README's animation.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { chooseJob, enterAccount, previewParts, startSimulator, startUp, until } from './rig.mjs';

const read = (name) => fs.readFileSync(new URL(`../../docs/${name}`, import.meta.url), 'utf8');

// Reader collects what the screens of a page have shown.
class Reader {
  text = '';
  pictures = [];

  constructor(name) { this.source = read(name); }

  // look notes the text of a screen. A name also takes its picture.
  async look(tab, name, parts) {
    await tab.page.waitForLoadState();
    this.text += await tab.page.locator('body').textContent();
    if (!name) return;
    this.pictures.push(name);
    await tab.picture(`quickstart/${name}`, parts);
  }

  // check compares the page with the screens. Bold text that is no sentence names something on a screen.
  check() {
    const labels = [...this.source.matchAll(/\*\*([^*]+)\*\*/g)].map((m) => m[1].replace(/\s+/g, ' ')).filter((text) => !/[.,]/.test(text));
    assert.deepEqual(labels.filter((label) => !this.text.replace(/\s+/g, ' ').includes(label)), [], 'the page names what no screen has');
    assert.deepEqual([...this.source.matchAll(/images\/quickstart\/(\w+)\.png/g)].map((m) => m[1]), this.pictures);
  }
}

// Desk is the web page of a simulator. It changes tickets only through the page's controls.
class Desk {
  constructor(url) { this.url = url; }

  async json() { return (await fetch(`${this.url}/_sim/tickets.json`)).text(); }
  await(text) { return until(`${text} at ${this.url}`, async () => (await this.json()).includes(text)); }

  async open(title) {
    await this.tab.page.goto(`${this.url}/_sim/`);
    if (title) await this.press(this.tab.page.getByRole('row').filter({ hasText: title }).getByRole('link'));
  }

  async press(control) {
    await Promise.all([this.tab.page.waitForEvent('load'), control.click()]);
    assert.ok(await this.tab.page.locator('#ticket').count(), await this.tab.page.locator('body').textContent());
  }

  async create(title) {
    await this.open();
    await this.tab.page.getByLabel('Title of a new ticket').fill(title);
    await this.press(this.tab.page.getByRole('button', { name: 'Create' }));
  }

  async edit(title, fields) {
    await this.open(title);
    for (const [name, value] of Object.entries(fields)) {
      const control = this.tab.page.locator(`#ticket [name=${name}]`), type = await control.evaluate((e) => e.type);
      if (type === 'checkbox') await control.check();
      else if (type === 'file') await control.setInputFiles({ name: value, mimeType: 'text/plain', buffer: Buffer.from(value) });
      else if (type === 'select-one') await control.selectOption(value);
      else await control.fill(value);
    }
    await this.press(this.tab.page.getByRole('button', { name: 'Save' }));
  }

  // frame saves a frame of the animation with a ticket's title, status and comments. It hides the other controls, which would not fit.
  // fresh is how many of the last comments it highlights.
  async frame(number, caption, title, fresh) {
    await this.open(title);
    await this.tab.page.addStyleTag({ content: `
      section:not(#ticket), header p, #ticket :is(button, label:not(:has([name=title], [name=status]))) { display: none }
      header { border: 0; background: none }
      header > div { padding-bottom: 0 }
      #ticket form { grid-template-columns: 3fr 1fr; gap: .5rem .75rem; max-width: none }
      #ticket form > :not(label) { grid-column: 1 / -1 }
      blockquote { padding-block: .25rem; font-size: 16px; line-height: 1.3 }
      blockquote:nth-last-of-type(-n+${fresh}) { background: #e3f4f6; outline: 2px solid #0b6670 }` });
    await this.tab.frame(number, caption, 'h1, #ticket', 952);
  }
}

// editFile replaces a pattern in one of the agent's files, and has the agent load it.
function editFile(up, name, pattern, replacement) {
  const file = path.join(up.dir, name), temporary = path.join(up.dir, 'edited');
  fs.writeFileSync(temporary, fs.readFileSync(file, 'utf8').replace(pattern, replacement), { mode: 0o600 });
  fs.renameSync(temporary, file);
  execFileSync(process.env.TEST_ENTENTE_BINARY, ['agent', 'reload'], { cwd: up.dir });
}

test('the quick start and the common questions can be followed', async (t) => {
  const reader = new Reader('quickstart.md');
  // The pictures show the page's ports. Other runs take free ones.
  const [zendesk, jira] = await Promise.all([...reader.source.matchAll(/^entente dev system (.*)$/gm)].map(async (m) =>
    new Desk(await startSimulator(t, ...(process.env.SCREENSHOTS ? m[1] : m[1].replace(/:\d+/, ':0')).split(' ')))));
  const up = await startUp(t, ...reader.source.match(/^entente up (.*)$/m)[1].split(' ')), tab = await up.openLink();
  const settled = () => tab.page.locator('form[data-draft]:not([data-pending])').waitFor();
  const cells = (row) => [...reader.source.match(new RegExp(`^\\| \\*\\*${row}.*`, 'm'))[0].matchAll(/`(.*?)`/g)].map((m) => m[1]);
  const [[clientID, username], [clientSecret, token]] = [cells('Client ID'), cells('Client secret')];
  await tab.page.setViewportSize({ width: 1100, height: 840 });

  const desk = await up.newTab(`${zendesk.url}/_sim/`), title = 'Export is slow';
  [zendesk.tab, jira.tab] = [desk, desk];
  await zendesk.create('Reset my password');
  await zendesk.create(title);
  await zendesk.edit(title, { comment: 'May cancel the contract', internal: 'on' });
  await zendesk.edit(title, { comment: 'It takes ten minutes' });
  await zendesk.edit(title, { file: 'export.log' });
  await zendesk.edit(title, { priority: 'high', labels: 'escalate' });
  await reader.look(desk);

  await reader.look(tab, 'jobs', '#content');
  await tab.frame(1, 'Choose a job: escalate tickets to developers', '#content h1, .job-card:nth-child(-n+9)');
  await chooseJob(tab, 'Escalate tickets to developers');
  await enterAccount(tab, 'Zendesk', { url: zendesk.url, 'client-id': clientID, secret: clientSecret });
  await reader.look(tab);
  await tab.press(tab.button('Connect Zendesk'));
  await tab.see('Connected');
  await enterAccount(tab, 'Jira', { url: jira.url, username, secret: token });
  await reader.look(tab, 'systems', '#content');
  await tab.press(tab.button('Connect Jira'));
  await tab.select(tab.field(/^Project/), '(OPS)');
  editFile(up, 'agent.yaml', /^ {4}connector:/gm, '    poll: 1s\n    idle_poll: 1s\n$&'); // saves the waits of the default interval
  await reader.look(tab);
  await tab.press(tab.page.getByText('More options'));
  await tab.picture('manual/tested-rules', '#tested-rules');
  await tab.open(tab.button('Show a preview'));
  await tab.see('It takes ten minutes');
  await tab.page.setViewportSize({ width: 1100, height: 1000 }); // so that the bar at the bottom covers nothing
  await reader.look(tab, 'preview', '#content');
  await tab.page.setViewportSize({ width: 1100, height: 840 });
  await tab.frame(2, 'Preview your own ticket before anything is copied', previewParts);
  await tab.open(tab.button('Start syncing'));
  const syncPage = new URL(tab.page.url()).pathname;

  await jira.await('It takes ten minutes');
  await until('the file in Jira', async () => {
    await jira.open(title);
    return desk.page.getByRole('link', { name: 'export.log' }).count();
  });
  assert.doesNotMatch(await jira.json(), /May cancel|Reset my password/);
  await zendesk.await('Escalated to Jira');
  await tab.goto(syncPage);
  await tab.open(tab.link(title));
  await tab.see('Open OPS-1');
  await tab.frame(3, 'Start the sync, and the ticket becomes a Jira issue', '#content > :is(header, table)');
  await jira.edit(title, { comment: 'Fixed in 2.1', status: 'Done' });
  for (const text of ['Fixed in 2.1', 'is now Done']) await zendesk.await(text);
  await jira.frame(4, 'A developer answers in Jira, and marks the issue Done', title, 1);
  await zendesk.frame(5, 'Support sees the answer and the status in Zendesk', title, 2);
  await zendesk.open(title);
  await reader.look(desk, 'ticket', 'blockquote');

  await tab.goto(syncPage);
  await tab.see('1 ticket in sync');
  await reader.look(tab, 'sync', '#content');
  await tab.frame(6, 'The console shows what has synced', '#content');

  await t.test('the questions have answers', async () => {
    const apply = async () => {
      await tab.see('Apply changes');
      await tab.press(tab.button('Apply changes'));
    };
    const openOnSync = async (name) => {
      await tab.goto(syncPage);
      await tab.open(tab.link('Fields and rules'));
      await tab.open(tab.link(name));
    };
    const search = async (text) => {
      await tab.open(tab.link('Find a ticket or record'));
      await tab.type(tab.field('Title'), text);
      await tab.open(tab.button('Search'));
    };
    await search('1');
    await tab.open(tab.link('Look it up in Zendesk'));
    await tab.see('It does not have the label');
    await tab.picture('manual/not-shared', '#content');
    await search('2');
    await tab.open(tab.link(title));

    editFile(up, 'bindings/acme-jira.yaml', /^ {2}scope: .*/m, `  ${read('manual/09-comments-and-files.md').match(/`(scope: .*?)`/)[1]}`);
    await openOnSync('Edit Comments');
    assert.equal(await tab.field('Add received entries as').evaluate((e) => e.selectedOptions[0].label), 'Internal notes, for staff only');
    await tab.picture('manual/comments', '#content');
    await tab.check(tab.field('Also send internal entries'));
    await settled();
    await tab.open(tab.button('Save'));
    await apply();
    await until('the internal note', async () => /May cancel the contract[^}]*"Internal":true/.test(await jira.json()));
    await tab.see('Saved the change');

    await openOnSync('Edit Comments');
    await tab.type(tab.page.getByLabel('Do not send comments that begin with').last(), '#private'); // Jira's options come second
    await tab.page.keyboard.press('Tab');
    await settled();
    await tab.open(tab.button('Save'));
    await tab.see('Saved the change');
    await jira.edit(title, { comment: '#private Our fault' });
    await jira.edit(title, { comment: 'Released' });
    await zendesk.await('Released');
    assert.doesNotMatch(await zendesk.json(), /Our fault/);

    await openOnSync('Rules of Jira');
    await tab.press(tab.button('Routes'));
    await tab.select(tab.field(/^Project$/), 'Support');
    await settled();
    await tab.select(tab.field('Route 1: Add a condition'), 'Priority');
    await tab.select(tab.field('Route 1: Condition 1: value'), 'Urgent');
    await settled();
    await tab.picture('manual/routes', '#content');
    await tab.open(tab.button('Review changes'));
    await apply();
    await tab.see('Saved the change');
    await zendesk.create('Nobody can pay');
    await zendesk.edit('Nobody can pay', { priority: 'urgent', labels: 'escalate' });
    await zendesk.await('SUP-1');

    await openOnSync('Edit Status');
    await tab.select(tab.field('Field in Zendesk'), 'Status');
    await settled();
    await tab.select(tab.field('Direction'), 'Only to Zendesk');
    await settled();
    await tab.picture('manual/statuses', '#content');
    await tab.open(tab.link(/^Settings/));
    await tab.see('Download the recovery file');
    await tab.picture('manual/settings', '#content');
  });

  await zendesk.edit(title, { status: 'closed' });
  await jira.await('is closed and cannot be reopened');
  await jira.edit(title, { comment: 'Also fixed in 2.0.3' });
  await jira.await('comment was not sent');
  await tab.goto('/inbox');
  await tab.see('Nothing needs you');
  reader.check();
});
