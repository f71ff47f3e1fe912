// One company changes the field table of its own two systems while they sync.
import assert from 'node:assert/strict';
import test from 'node:test';
import { chooseJob, connect, startSystems, startUp, until } from './rig.mjs';

test('adding a field takes 2 screens, and the table of a running sync can be changed', async (t) => {
  const systems = await startSystems(t, 'zendesk', 'jira'), { zendesk, jira } = systems.accounts;
  const up = await startUp(t), tab = await up.openLink();
  const settled = () => tab.page.locator('form[data-draft]:not([data-pending])').waitFor();
  const row = (name) => tab.page.getByRole('row', { name }).first().waitFor();
  const call = async ({ url, user: { username, secret } }, path, request) => {
    const headers = { Authorization: username ? 'Basic ' + btoa(`${username}:${secret}`) : 'Bearer ' + secret, 'Content-Type': 'application/json' };
    const response = await fetch(url + path, { headers, ...request });
    assert.ok(response.ok, `${path}: ${response.status}`);
    return response.json();
  };
  const search = async () => (await call(jira, `/rest/api/3/search/jql?jql=project=${jira.scope.project}&fields=*all`)).issues[0];
  const issue = async () => (await search()).fields;
  const addField = async (left, right) => {
    await tab.open(tab.link('Add a field'));
    await tab.select(tab.field('Field in Zendesk'), left);
    await settled();
    await tab.select(tab.field('Field in Jira'), right);
    await settled();
  };

  await chooseJob(tab, 'Sync something else');
  await connect(tab, 'Zendesk', zendesk);
  await connect(tab, 'Jira', jira);
  await tab.select(tab.field(/^Project/), `(${jira.scope.project})`);
  await tab.check(tab.field('Both ways'));
  await tab.open(tab.button('Show a preview'));

  // Until the sync starts, its field pages lead back to the preview. Both fields belong to an extra, which brings its value map.
  const sync = new URL(tab.page.url()).searchParams.get('sync');
  await tab.goto(`/syncs/${sync}/fields`);
  await tab.inspect('fields-setup');
  await addField('Type', 'Issue type');
  await tab.open(tab.button('Add the field'));
  assert.equal(new URL(tab.page.url()).pathname, '/setup/preview');
  await tab.open(tab.button(/^Start/));
  await tab.open(tab.link('Fields and rules'));
  await row(/^problem corresponds to Bug/);
  assert.doesNotMatch(await tab.page.locator('main').innerText(), /Not synced/);

  const key = await systems.write('zendesk', { title: 'Printer jams' });
  await systems.awaitTitle('jira', 'Printer jams');
  const ids = Object.fromEntries((await call(zendesk, '/api/v2/ticket_fields')).ticket_fields.map((f) => [f.title, f.id]));
  const custom_fields = [{ id: ids['Order number'], value: '4711' }, { id: ids.Seats, value: 12 }];
  await call(zendesk, `/api/v2/tickets/${key}`, { method: 'PUT', body: JSON.stringify({ ticket: { custom_fields } }) });

  await t.test('a field takes the page of the sync and one form, and its old value arrives', async () => {
    tab.screens.length = 0;
    await addField('Order number', 'External ID');
    assert.doesNotMatch(await tab.field('Field in Jira').innerText(), /Cost|Start date|Summary/, 'fields that do not fit, or that sync already');
    await tab.inspect('fields-add');
    await tab.open(tab.button('Add the field'));
    await row(/^Order number Both ways External ID/);
    assert.equal(tab.screens.length, 2, tab.screens.join(', '));
    await until('the old value', async () => (await issue()).customfield_10050 === '4711');
    await tab.inspect('sync');

    await addField('Seats', 'Cost');
    await tab.open(tab.button('Add the field'));
    await until('the old number', async () => (await issue()).customfield_10052 === 12);
  });

  await t.test('options that differ get a value map', async () => {
    await addField('Plan', 'Severity');
    await tab.open(tab.button('Add the field'));
    await tab.open(tab.link('Edit Plan'));
    await tab.select(tab.field(/premium/i), 'Critical');
    await settled();
    await tab.open(tab.button('Save'));
    await row(/premium corresponds to Critical/i);
  });

  await t.test('a further status stops no system', async () => {
    await tab.open(tab.link('Edit Status'));
    await tab.inspect('fields-status');
    await tab.open(tab.link('Add a value'));
    await tab.select(tab.field('Value in Zendesk'), 'pending');
    await settled();
    await tab.select(tab.field('Value in Jira'), 'On Hold');
    await settled();
    await tab.inspect('fields-value');
    await tab.open(tab.button('Add the value'));
    await row(/^pending corresponds to On Hold/);
    await systems.write('zendesk', { key, status: 'pending' });
    await until('the status', async () => (await issue()).status.name === 'On Hold');
  });

  await t.test('no row of the statuses changes another', async () => {
    await tab.open(tab.link('Edit Status'));
    await tab.select(tab.field('Done'), 'open');
    await settled();
    await tab.select(tab.field('To Do'), 'hold');
    await settled();
    assert.equal(await tab.field('Done').inputValue(), 'open');
    await tab.open(tab.button('Save'));
    await tab.link('Edit Status').waitFor();
    await systems.write('jira', { key: (await search()).id, status: 'Done' });
    await until('the status', async () => (await call(zendesk, `/api/v2/tickets/${key}`)).ticket.status === 'open');
  });

  await t.test('a change that alters records is reviewed first', async () => {
    const notes = async () => JSON.stringify(await call(zendesk, `/api/v2/tickets/${key}/audits`));
    await systems.write('jira', { key: (await search()).id, note: 'Only for staff' });
    await tab.open(tab.link('Edit Comments'));
    await tab.inspect('fields-comments');
    assert.equal(await tab.page.getByLabel('Also send internal entries').count(), 1, 'this Jira could not add the notes of Zendesk');
    await tab.check(tab.field('Also send internal entries'));
    await settled();
    await tab.open(tab.button('Save'));
    await tab.button('Apply changes').waitFor();
    await tab.inspect('fields-review');
    assert.doesNotMatch(await notes(), /Only for staff/);
    await tab.press(tab.button('Apply changes'));
    await tab.see('Saved the change');
    await until('the note', async () => (await notes()).includes('Only for staff'));
  });

  await t.test('a direction changes both systems', async () => {
    await tab.open(tab.link('Edit Order number'));
    await tab.select(tab.field('Direction'), 'Only to Jira');
    await settled();
    await tab.open(tab.button('Save'));
    await row(/^Order number Only to Jira/);
  });

  await t.test('a route picks its project from a list', async () => {
    await tab.open(tab.link('Rules of Jira'));
    await tab.press(tab.button('Routes'));
    await tab.select(tab.field(/^Project$/), 'Support');
    await settled();
    await tab.select(tab.field('Route 1: Add a condition'), 'Priority');
    await tab.select(tab.field('Route 1: Condition 1: value'), 'High');
    await tab.see('Unsaved changes');
    await settled();
    await tab.inspect('mapping-routes');
    await tab.open(tab.link(/ [⇄→] /));
  });

  await t.test('a record is found by its title', async () => {
    await tab.open(tab.link(/^Tickets$/));
    await tab.type(tab.field('Title, number or link'), 'JAMS printer');
    await tab.open(tab.button('Search'));
    await tab.see('1 ticket found');
    await tab.open(tab.page.getByRole('navigation', { name: 'This sync' }).getByRole('link', { name: 'Settings' }));
    await tab.inspect('sync-settings');
  });

  await t.test('the sync gets a schedule, and is removed', async () => {
    await tab.open(tab.link('Schedule of Jira'));
    await tab.select(tab.field(/^Sync$/), 'During certain hours');
    await tab.type(tab.field('Time zone'), 'Europe/Berlin');
    await tab.inspect('sync-schedule');
    await tab.open(tab.button('Save'));
    await tab.see('Syncs from 2:00 to 18:00 every day (Europe/Berlin)');
    await tab.open(tab.link('Remove the sync'));
    await tab.inspect('sync-remove');
    await tab.open(tab.button('Remove the sync'));
    await tab.see('Nothing syncs yet');
    assert.deepEqual(await systems.titles('jira'), ['Printer jams']);
  });
});
