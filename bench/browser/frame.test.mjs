// Pasted addresses, the names and logos of systems, and the manual.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import test from 'node:test';
import { chooseJob, connect, enterAccount, startSimulator, startUp } from './rig.mjs';

const quickstart = fs.readFileSync(new URL('../../docs/quickstart.md', import.meta.url), 'utf8');
const cells = (row) => [...quickstart.match(new RegExp(`^\\| \\*\\*${row}.*`, 'm'))[0].matchAll(/`(.*?)`/g)].map((m) => m[1]);

test('pasted pages lead to a sync with one name, and each page to the manual', async (t) => {
  const [zendesk, jira] = await Promise.all([...quickstart.matchAll(/^entente dev system (.*)$/gm)].map((m) =>
    startSimulator(t, ...m[1].replace(/:\d+/, ':0').split(' '))));
  const [[clientID, username], [clientSecret, token]] = [cells('Client ID'), cells('Client secret')];
  const up = await startUp(t, '--site', 'acme'), tab = await up.openLink();

  await chooseJob(tab, 'Escalate tickets to developers');
  await connect(tab, 'Zendesk', { url: `${zendesk}/agent/tickets/5`, 'client-id': clientID, secret: clientSecret });
  await enterAccount(tab, 'Jira', { url: 'http://127.0.0.1:1', username, secret: token });
  await tab.press(tab.button('Connect Jira'));
  await tab.see('Jira cannot be reached');
  assert.equal(await tab.field(/^Address/).getAttribute('aria-invalid'), 'true');
  await tab.type(tab.field(/^Address/), `${jira}/jira/software/c/projects/OPS/boards/14?selectedIssue=OPS-87`);
  await tab.press(tab.button('Connect Jira'));
  assert.equal(await tab.field(/^Project/).inputValue(), 'OPS');
  await tab.open(tab.button('Show a preview'));
  await tab.open(tab.button('Start syncing'));
  await tab.see('Zendesk → Jira OPS');

  await tab.open(tab.link(/^Systems/));
  assert.deepEqual(await tab.page.locator('#content h2').allTextContents(), ['Jira', 'Zendesk']);
  for (const logo of await tab.page.locator('.tile use').all()) assert.ok(await logo.evaluate((e) => e.getBBox().width), 'a logo is empty');
  await tab.inspect('systems');

  await tab.open(tab.link(/^Manual/));
  assert.equal(await tab.page.locator(':target').textContent(), 'Connect a system');
  assert.ok(await tab.page.locator('.manual img').first().evaluate((e) => e.naturalWidth), 'a picture is missing');
  await tab.inspect('manual');
});
