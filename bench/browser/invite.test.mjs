// The pages on which an invitation code is created and pasted.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import test from 'node:test';
import { startUp } from './rig.mjs';

// start leaves the default port to the tests that run the bare command.
async function start(t, site) {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return startUp(t, '--site', site, '--hub-port', String(port));
}

const entente = (up, ...args) => execFileSync(process.env.TEST_ENTENTE_BINARY, args, { cwd: up.dir, encoding: 'utf8' });

test('the inviter checks its address, and a running agent joins with the pasted code', async (t) => {
  const inviter = await start(t, 'acme'), acme = await inviter.openLink();
  const lost = entente(inviter, 'sync', 'invite', 'globex', '--name', 'tickets').match(/entente-invite-\S+/)[0];
  await acme.goto('/syncs/tickets/invite?partner=globex');
  await acme.see('accepts no other machine');
  await acme.open(acme.button('Create the code'));
  await acme.see('Enter this first');
  await acme.type(acme.field('Public address'), 'hub.invalid');
  await acme.open(acme.button('Save and check'));
  await acme.see('does not answer at hub.invalid');
  await acme.press(acme.page.getByText('Limit the code'));
  await acme.inspect('invite-address');
  await acme.type(acme.field('Public address'), '127.0.0.1');
  await acme.open(acme.button('Create the code'));
  const code = await acme.page.locator('#invitation-code').innerText();
  const words = (await acme.page.locator('.words li').allInnerTexts()).join(' ');
  await acme.inspect('invite-code');

  const partner = await start(t, 'globex'), globex = await partner.openLink();
  await globex.open(globex.link('I have a code from a partner'));
  for (const [text, message] of [[code.slice(0, -2), 'incomplete or mistyped'], [lost, 'was replaced by a newer one']]) {
    await globex.type(globex.field('Invitation code'), text);
    await globex.open(globex.button('Show the invitation'));
    await globex.see(message);
  }
  await globex.inspect('invite-paste');
  await globex.type(globex.field('Invitation code'), code);
  await globex.open(globex.button('Show the invitation'));
  await globex.see('Invitation from acme');
  await globex.see(words);

  // To Globex, Acme's hub is one that somebody else operates.
  entente(partner, 'sync', 'accept', code, '--yes');
  await globex.goto('/syncs/tickets/invite');
  await globex.inspect('invite-partner');
  await globex.type(globex.field('Partner\'s name'), 'initech');
  await globex.open(globex.button('Continue'));
  await globex.see('they need a token from its operator');
  await globex.inspect('invite-separate-hub');

  await acme.goto('/audit');
  await acme.see(/invitation created/i);
  const logs = inviter.output + partner.output + await acme.page.content();
  for (const secret of [code, lost].flatMap((text) => text.split('.entente-'))) assert.ok(!logs.includes(secret), 'a log contains a code');
});
