// An administrator changes a mapping: a value table, the trigger, a preview, a review, and a rollback.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { hostile, startDemo, until } from './rig.mjs';

test('edit, review, apply and roll back a mapping', async (t) => {
  const demo = await startDemo(t);
  const directory = path.join(path.dirname(demo.info.acme.file), 'bindings');
  const file = path.join(directory, fs.readdirSync(directory)[0]);
  const read = () => fs.readFileSync(file, 'utf8');
  const original = read();
  const ticket = await demo.createTicket('acme', { title: hostile, priority: 'Lowest' });
  await demo.awaitTicket('globex', { title: hostile });

  const tab = await demo.signIn('acme');
  const settled = () => tab.page.locator('#editor:not([data-pending])').waitFor();
  const preview = (text) => tab.page.locator('#preview').getByText(text).first().waitFor();
  await tab.open(tab.link(/^Open /));
  await tab.open(tab.link('Fields and rules'));
  await tab.open(tab.link(/^Rules of/));

  // The preview finds a record by its title, and shows what the value table does with it.
  await tab.type(tab.field('Record number or title'), 'onerror ALERT(1)');
  await tab.page.keyboard.press('Enter');
  await preview(/Not sent: .*Lowest/);
  await preview(`Ticket ${ticket.number} is shared`);
  await tab.press(tab.button('Receiving'));
  await tab.select(tab.field('Incoming Priority'), 'Low');
  await tab.page.locator('#preview .value').getByText('Low').waitFor();

  // The trigger is built from conditions, and is the same as an expression.
  await tab.select(tab.field('Add a condition'), 'Summary');
  await tab.type(tab.field('Condition 1: value'), 'Internal');
  await preview(`${ticket.number} is not shared`);
  await tab.select(tab.field('Condition 1: comparison'), 'is not');
  await preview(`${ticket.number} is shared`);
  await settled();
  await tab.inspect('mapping-trigger');
  await tab.press(tab.button('Use an expression'));
  const expression = tab.field('Trigger expression');
  assert.equal(await expression.inputValue(), 'it.summary != "Internal"');
  await tab.type(expression, 'it.sumary != "Internal"');
  await tab.see(/did you mean "summary"/i);
  assert.equal(await expression.getAttribute('aria-invalid'), 'true');
  await tab.inspect('mapping-error');
  await tab.type(expression, 'it.summary != "Internal"');
  await tab.see('Unsaved changes');

  await tab.press(tab.button(/^Receive$/));
  await tab.see('Records to receive');
  await tab.inspect('mapping-receive');
  await tab.press(tab.button(/^Notes$/));
  await tab.select(tab.field('Add a note'), 'Priority');
  await tab.select(tab.field('Note 1: new value'), 'becomes High');
  await settled();
  await tab.inspect('mapping-notes');
  await tab.press(tab.button('Remove Note 1'));
  await settled();

  await tab.press(tab.button('YAML'));
  const yaml = tab.field('The same rules as YAML');
  assert.match(await yaml.inputValue(), /match: 'it.summary != "Internal"'/);
  await tab.type(yaml, (await yaml.inputValue()).replace('high: High', 'high: [High, Lowest]'));
  await settled();
  await tab.inspect('mapping-yaml');
  assert.equal(read(), original, 'a draft changes no file');

  await tab.open(tab.button('Review changes'));
  await tab.see('Summary is not “Internal”');
  await tab.see('Sent to the other sides');
  await tab.see(ticket.number);
  await tab.inspect('mapping-review');
  await tab.type(tab.field('Reason'), 'Lowest is high');
  await tab.press(tab.button('Apply changes'));
  await tab.see('Saved the change');
  const applied = read();
  assert.match(applied, /match: 'it.summary != "Internal"'/);
  assert.match(applied, /high: \[High, Lowest\]/);
  assert.deepEqual(applied.match(/#.*/g), original.match(/#.*/g), 'the comments are kept');
  await until('the priority to sync', async () => (await demo.awaitTicket('globex', { title: hostile })).priority === '2 - High');

  await tab.open(tab.link('History'));
  await tab.see('Lowest is high');
  await tab.inspect('mapping-history');
  await tab.open(tab.link('Version 1'));
  await tab.open(tab.button('Roll back to version 1'));
  await tab.press(tab.button(/^Roll back$/));
  await tab.see('Saved the change');
  assert.equal(read(), original, 'a rollback restores the file');

  // A link from the inbox opens a value. A file that changes meanwhile is not overwritten.
  await tab.goto('/mappings/jira?field=priority&value=Lowest');
  await tab.select(tab.field(/^Lowest$/), 'Low');
  await tab.page.locator('#field:not([data-pending])').waitFor();
  fs.appendFileSync(file, '# edited by hand\n');
  await tab.open(tab.button('Save'));
  await tab.see('was changed in the meantime');
  assert.equal(await tab.field(/^Lowest$/).inputValue(), 'low', 'the draft is kept');
  await tab.inspect('mapping-outdated');
  assert.equal(read(), original + '# edited by hand\n');

  // A field that is no longer synced gets a suggestion.
  await tab.goto('/mappings/jira?field=description');
  await tab.select(tab.field(/^Field in/), 'Not synced');
  await tab.press(tab.button('Accept the suggestion'));
  await until('the suggested field', async () => await tab.field(/^Field in/).inputValue() === 'description');

  const viewer = await demo.signIn('acme', { role: 'viewer', path: '/mappings/jira?field=priority' });
  assert.ok(await viewer.field(/^Lowest$/).isDisabled());
  assert.equal(await viewer.button('Save').count(), 0);
});
