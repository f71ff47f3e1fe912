// An administrator's second week with a real Request Tracker and a real Redmine. The only commands start the program.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { chooseJob, connect, startSystems, startUp, until } from './rig.mjs';

const password = 'correct horse battery';

// finishSetup goes from the setup's second step, in which both systems are connected, to the page of the running sync.
async function finishSetup(tab, { redmine, rt }, exported) {
  await tab.select(tab.field(/^Project/), redmine.scope.project);
  await tab.select(tab.field(/^Queue/), rt.scope.queue);
  if (exported) {
    await tab.press(tab.page.getByText('More options'));
    await tab.field('Use the rules of a tested sync').setInputFiles(exported);
  }
  await tab.inspect('week-records');
  await tab.open(tab.button('Show a preview'));
  await tab.inspect('week-preview');
  await tab.open(tab.button('Start syncing'));
  await tab.see('The sync has started');
}

// Staff works in both systems, and remembers what each must have in the end.
class Staff {
  titles = [];
  remarks = [];

  constructor(systems) { this.systems = systems; }

  async find(name, title) { return (await this.systems.tickets(name)).find((ticket) => ticket.Fields.title === title); }
  async write(name, title, fields) { await this.systems.write(name, { key: (await this.find(name, title)).Key, ...fields }); }
  async count(name, title, text) { return ((await this.find(name, title)).Comments ?? []).filter((c) => JSON.stringify(c).includes(text)).length; }
  awaitStatus(title, status) { return until(`${title} to be ${status}`, async () => (await this.find('rt', title)).Fields.status === status); }

  async escalate(title) {
    const key = await this.systems.write('rt', { title, description: 'Since Monday.' });
    await this.systems.write('rt', { key, note: '/escalate' });
    await this.systems.awaitTitle('redmine', title);
    this.titles.push(title);
  }

  async discuss(title) {
    for (const name of ['rt', 'redmine']) {
      const comment = `Remark ${this.remarks.length} from ${name}`;
      await this.write(name, title, { comment });
      this.remarks.push([title, comment]);
    }
  }

  // check waits for every remark in both systems, and fails if there is a second copy of anything.
  async check() {
    for (const name of ['rt', 'redmine']) {
      for (const [title, text] of this.remarks) await until(`${text} in ${name}`, () => this.count(name, title, text));
    }
    for (const name of ['rt', 'redmine']) {
      assert.deepEqual((await this.systems.titles(name)).sort(), this.titles.toSorted(), name);
      for (const [title, text] of this.remarks) assert.equal(await this.count(name, title, text), 1, `${text} in ${name}`);
    }
  }
}

async function wantNoAlarm(tab) {
  await tab.goto('/inbox');
  await tab.see(/Nothing needs/);
  await tab.goto('/');
  await tab.see('Everything is working');
  await tab.open(tab.link(/ [⇄→] /));
  assert.doesNotMatch(await tab.page.locator('main').innerText(), /on both sides/);
  await tab.open(tab.link('Fields and rules'));
  await tab.see(/Which \w+ are shared/);
}

test('the second week needs no shell, and neither duplicates nor loses anything', async (t) => {
  const systems = await startSystems(t, 'redmine', 'rt'), staff = new Staff(systems);
  const up = await startUp(t), { origin } = new URL(up.link), exported = path.join(up.dir, 'downloaded.json');
  let tab = await up.openLink();
  const choose = async (label, option) => {
    await tab.select(tab.field(label), option);
    await tab.page.locator('form[data-draft]:not([data-pending])').waitFor();
  };
  const save = async () => {
    await tab.open(tab.button('Save'));
    await tab.button('Apply changes').or(tab.page.getByText('Saved the change')).waitFor();
    if (await tab.button('Apply changes').count()) {
      await tab.inspect('week-review');
      await tab.press(tab.button('Apply changes'));
    }
    await tab.see('Saved the change');
  };
  const signIn = async (process) => {
    tab = await process.newTab(process === up ? origin : new URL(process.link).origin); // each directory has its own address
    await tab.type(tab.field('Name'), 'Kim');
    await tab.type(tab.field('Password'), password);
    await tab.open(tab.button('Sign in'));
  };
  const checkAfter = async (step, title) => {
    await staff.discuss(title);
    await staff.check();
    await wantNoAlarm(tab);
    await tab.inspect(`week-after-${step}`);
  };

  await chooseJob(tab, 'Escalate tickets to developers');
  await connect(tab, 'Request Tracker', systems.accounts.rt);
  await connect(tab, 'Redmine', systems.accounts.redmine);
  await finishSetup(tab, systems.accounts);
  await tab.open(tab.link('Set a password or passkey'));
  for (const [label, text] of [['Your name', 'Kim'], ['New password', password], ['Repeat', password]]) await tab.type(tab.field(label), text);
  await tab.open(tab.button('Set the password'));
  await staff.escalate('Printer jams');
  await staff.escalate('Pink theme');

  await tab.page.close();
  await up.kill();
  await up.run();
  await signIn(up);
  await checkAfter('restart', 'Printer jams');

  await staff.write('redmine', 'Pink theme', { status: 'Rejected' });
  await until('a note that quotes the status', () => staff.count('rt', 'Pink theme', 'Rejected'));
  assert.equal(await staff.count('rt', 'Pink theme', 'resolved'), 0);
  await tab.open(tab.link('Edit Status'));
  await choose('Field in Request Tracker', 'Status');
  await choose('Direction', 'Only to Request Tracker');
  await choose(/^Rejected/, 'stalled'); // no default leads there
  await tab.inspect('week-status');
  await save();
  await staff.awaitStatus('Pink theme', 'stalled');
  await checkAfter('status', 'Printer jams');

  await tab.open(tab.link('Add a field'));
  await choose('Field in Request Tracker', 'Due');
  await choose('Field in Redmine', 'Due');
  await tab.open(tab.button('Add the field'));
  const { redmine, rt } = systems.accounts;
  const setDue = async (due_date) => assert.ok((await fetch(`${redmine.url}/issues/${(await staff.find('redmine', 'Printer jams')).Key}.json`, {
    method: 'PUT', headers: { 'X-Redmine-API-Key': redmine.user.secret, 'Content-Type': 'application/json' }, body: JSON.stringify({ issue: { due_date } }),
  })).ok);
  const due = async () => {
    const response = await fetch(`${rt.url}/REST/2.0/ticket/${(await staff.find('rt', 'Printer jams')).Key}`, { headers: { Authorization: `token ${rt.secret}` } });
    return (await response.json()).Due.slice(0, 10);
  };
  await setDue('2099-03-04');
  await until('the added field', async () => await due() === '2099-03-04');
  await tab.open(tab.link('Edit Due'));
  await choose('Field in Request Tracker', 'Not synced');
  await choose('Field in Redmine', 'Not synced');
  await save();
  await setDue('2099-05-06');
  await checkAfter('fields', 'Printer jams');
  assert.equal(await due(), '2099-03-04', 'the removed field still syncs');

  const download = tab.page.waitForEvent('download');
  await tab.press(tab.link('Export the rules'));
  await (await download).saveAs(exported);
  for (const text of [rt.secret, rt.url, redmine.secret, redmine.url]) assert.ok(!fs.readFileSync(exported, 'utf8').includes(text), 'the export has an account');

  await tab.open(tab.link(/^Tickets$/));
  await tab.open(tab.link('Export or import pairs'));
  await tab.inspect('week-links');
  await tab.page.goBack();
  await tab.open(tab.page.getByRole('navigation', { name: 'This sync' }).getByRole('link', { name: 'Settings' }));
  await tab.open(tab.link('Remove the sync'));
  await tab.open(tab.button('Remove the sync'));
  await staff.discuss('Printer jams');
  await tab.goto('/setup/connect?job=escalate&a=rt&b=redmine');
  await finishSetup(tab, systems.accounts);
  await checkAfter('recreate', 'Printer jams');

  // A stop makes a backup, which lacks the next pair.
  await tab.page.close();
  up.child.kill('SIGINT');
  await up.exited;
  const backups = path.join(up.dir, 'copied'), recovery = path.join(up.dir, fs.readdirSync(up.dir).find((name) => name.startsWith('entente-recovery-')));
  fs.cpSync(path.join(up.dir, 'backups'), backups, { recursive: true });
  await up.run();
  await staff.escalate('Scanner hums');
  await staff.discuss('Scanner hums');
  await staff.check();
  await up.kill();
  await signIn(await startUp(t, 'restore', backups, '--recovery-key-file', recovery));
  await tab.see('Restored from a backup.');
  await tab.inspect('week-restored');
  await tab.open(tab.button(/^Resume/));
  await staff.escalate('Screen flickers');
  await staff.discuss('Printer jams');
  await checkAfter('restore', 'Scanner hums');

  const production = await startSystems(t, 'redmine', 'rt'), others = new Staff(production);
  await chooseJob(tab, 'Escalate tickets to developers');
  await connect(tab, 'Request Tracker', production.accounts.rt);
  await connect(tab, 'Redmine', production.accounts.redmine);
  await finishSetup(tab, production.accounts, exported);
  await others.escalate('Dark theme');
  await others.discuss('Dark theme');
  await others.check();
  await others.write('redmine', 'Dark theme', { status: 'Rejected' });
  await others.awaitStatus('Dark theme', 'stalled');
  await checkAfter('move', 'Printer jams');
});
