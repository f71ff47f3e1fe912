// The rig of the browser tests. It runs Entente and Chromium, and operates pages with the keyboard only.
//
// Environment:
//   TEST_ENTENTE_BINARY  the binary to run (required; make e2e SUITE=browser builds it)
//   TEST_SYSTEMS_BINARY  the test binary of the directory systems (required by startSystems; make e2e SUITE=browser builds it)
//   CHROMIUM             the browser; by default chromium or google-chrome on the PATH
//   SCREENSHOTS          a directory for pictures of every screen; by default none are taken
//   WAIT_MS              the limit of every wait, in milliseconds; lower it to see failures sooner
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import axe from 'axe-core';
import { chromium } from 'playwright-core';

// The limit of every wait. It is generous, because a busy machine must not fail a test.
const timeout = Number(process.env.WAIT_MS ?? 90_000);

// Text that a partner might send: a formula, script, markup and a direction override.
export const hostile = '=1+1 "><script>alert(1)</script><img src=x onerror=alert(2)> \u202Etxt.exe';

// The patterns that the console's Go tests use too.
const jargon = fs.readFileSync(new URL('../../cmd/entente/console/webtest/jargon.txt', import.meta.url), 'utf8').match(/^[^#\n].*/gm);

function findChromium() {
  const candidates = ['chromium', 'chromium-browser', 'google-chrome']
    .flatMap((name) => process.env.PATH.split(path.delimiter).map((dir) => path.join(dir, name)));
  return process.env.CHROMIUM ?? candidates.find(fs.existsSync) ?? assert.fail('install Chromium, or set CHROMIUM');
}

// The instances of Up that have a process.
const running = new Set();

// until calls check until it returns a true value without throwing, and returns that value.
export async function until(description, check) {
  for (const deadline = Date.now() + timeout; ; await sleep(200)) {
    let cause;
    try {
      const result = await check();
      if (result) return result;
    } catch (error) {
      cause = error;
    }
    if (Date.now() > deadline) throw new Error(`timed out waiting for ${description}${cause ? ': ' + cause.message : ''}${[...running].map((up) => up.describe()).join('')}`);
  }
}

// startDemo runs "entente dev" with args until the test t ends. The test fails if a browser has logged an error.
export async function startDemo(t, ...args) {
  const binary = process.env.TEST_ENTENTE_BINARY ?? assert.fail('set TEST_ENTENTE_BINARY, or run make e2e SUITE=browser');
  const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'e')); // short, because it contains sockets
  const env = { ...process.env, TMPDIR: dir, XDG_RUNTIME_DIR: dir };
  const child = spawn(binary, ['dev', ...args], { env });
  const exited = once(child, 'exit');
  const demo = new Demo(child, env);
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => { demo.output += data; });
  t.after(async () => {
    await demo.browser?.close();
    child.kill('SIGKILL');
    await exited;
    fs.rmSync(dir, { recursive: true, force: true });
    assert.deepEqual(demo.errors, [], 'errors in the browser console');
  });
  demo.browser = await chromium.launch({ executablePath: findChromium() });
  const address = () => demo.output.match(/http:\/\/127\.0\.0\.1:\d+(?=\D)/)?.[0];
  await until('the demo to start', () => address() || child.exitCode !== null);
  assert.equal(child.exitCode, null, demo.output);
  demo.url = address();
  demo.info = await (await fetch(demo.url + '/info.json')).json();
  return demo;
}

class Demo {
  url; // of the tour
  info; // the tour's info.json
  output = '';
  errors = [];

  // env lets other commands of the binary find the demo.
  constructor(process, env) {
    Object.assign(this, { process, env });
  }

  // newTab opens an address in a browser session of its own.
  async newTab(address) {
    return openTab(this.browser, this.errors, address);
  }

  // signIn opens the console of "acme", "globex" or "hub" through a login link.
  async signIn(name, { role = 'admin', path = '/' } = {}) {
    const tab = await this.newTab(`${this.url}/console/${name}?${new URLSearchParams({ role, next: path })}`);
    const signIn = tab.button('Sign in'), signOut = tab.button('Sign out');
    await signIn.or(signOut).waitFor();
    if (await signIn.count()) await tab.press(signIn);
    await signOut.waitFor();
    return tab;
  }

  // post sends a form to the tour's server, and returns its JSON response.
  async post(path, fields = {}) {
    const response = await fetch(this.url + path, { method: 'POST', headers: { Accept: 'application/json' }, body: new URLSearchParams(fields) });
    const text = await response.text();
    assert.ok(response.ok, `POST ${path}: ${text}`);
    return JSON.parse(text);
  }

  // These act as a user of the system of "acme" or "globex". A ticket is
  // {key, number, title, description, status, priority, assignee, labels, comments}, in the system's own terms.
  // fields may also have a comment, and in editTicket on Jira its author.
  createTicket(site, fields) { return this.post(`/systems/${site}/tickets`, fields); }
  editTicket(site, key, fields) { return this.post(`/systems/${site}/tickets`, { key, ...fields }); }
  async tickets(site) { return (await fetch(`${this.url}/systems/${site}/tickets.json`)).json(); }

  // awaitTicket waits until a ticket has all the given fields, and returns it.
  awaitTicket(site, fields) {
    const matches = (ticket) => Object.entries(fields).every(([name, value]) => ticket[name] === value);
    return until(`${JSON.stringify(fields)} at ${site}`, async () => (await this.tickets(site)).find(matches));
  }

  // step carries out a step of the tour (create, comment, edit, conflict, restore, hold or fix) and waits for its effect.
  // It returns the tour's ticket as {acme, globex}, after creating it if necessary.
  step(name) { return this.post(`/steps/${name}`); }
}

async function openTab(browser, errors, address) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, timezoneId: 'UTC', locale: 'en-US' });
  context.setDefaultTimeout(timeout);
  const tab = new Tab(await context.newPage(), errors);
  await tab.page.goto(address);
  return tab;
}

// startUp runs "entente up" with args in an empty directory until the test t ends. The test fails if a browser has logged an error.
export async function startUp(t, ...args) {
  const up = new Up(await chromium.launch({ executablePath: findChromium() }));
  t.after(async () => {
    await up.browser.close();
    await up.kill();
    fs.rmSync(up.dir, { recursive: true, force: true });
    assert.deepEqual(up.errors, [], 'errors in the browser console');
  });
  await up.run(...args);
  return up;
}

class Up {
  dir = fs.mkdtempSync(path.join(os.tmpdir(), 'e')); // short, because it contains sockets
  commands = 0; // that were run
  output = '';
  errors = [];

  constructor(browser) { this.browser = browser; }

  // run starts "entente up" in the directory, or "entente restore" if args begin with that, and waits for its link.
  async run(...args) {
    const binary = process.env.TEST_ENTENTE_BINARY ?? assert.fail('set TEST_ENTENTE_BINARY, or run make e2e SUITE=browser');
    const child = spawn(binary, args[0] === 'restore' ? args : ['up', ...args], { cwd: this.dir }), before = this.output.length;
    Object.assign(this, { child, exited: once(child, 'exit'), commands: this.commands + 1 });
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => { this.output += data; });
    const link = () => this.output.slice(before).match(/^ {2}(http\S+)\n/m)?.[1];
    await until('the link of entente up', () => link() || child.exitCode !== null);
    assert.equal(child.exitCode, null, this.output);
    this.link = link();
    running.add(this);
  }

  // describe returns the log and the status, for the message of a failed test.
  describe() { return `\n${this.output}${spawnSync(process.env.TEST_ENTENTE_BINARY, ['status'], { cwd: this.dir }).stdout}`; }

  async kill() {
    running.delete(this);
    this.child?.kill('SIGKILL');
    await this.exited;
  }

  // newTab opens an address in a browser session of its own.
  newTab(address) { return openTab(this.browser, this.errors, address); }

  // openLink opens the link of the last run.
  async openLink() {
    const tab = await this.newTab(this.link);
    await tab.button('Sign out').waitFor();
    return tab;
  }
}

// startSystems runs business systems, and nothing of Entente, until the test t ends. See the directory systems.
export async function startSystems(t, ...names) {
  const binary = process.env.TEST_SYSTEMS_BINARY ?? assert.fail('set TEST_SYSTEMS_BINARY, or run make e2e SUITE=browser');
  const child = spawn(binary, ['-systems', names.join(',')], { cwd: new URL('systems', import.meta.url) }), exited = once(child, 'exit');
  t.after(async () => {
    child.stdin.end();
    await exited;
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => { output += data; });
  const line = () => output.match(/^\{.*\n/m)?.[0];
  while (!line() && child.exitCode === null) await sleep(200); // a real server has its own time limit
  const { url, accounts } = JSON.parse(line() ?? assert.fail(output));
  const call = async (name, request) => {
    const response = await fetch(`${url}/${name}`, request), text = await response.text();
    assert.ok(response.ok, text);
    return JSON.parse(text);
  };
  const titles = async (name) => (await call(name) ?? []).map((ticket) => ticket.Fields.title);
  return {
    accounts, titles,
    tickets: async (name) => await call(name) ?? [],
    write: (name, fields) => call(name, { method: 'POST', body: new URLSearchParams(fields) }),
    // These are for other records than tickets. type is like "contact.contact", or the name of a calendar or a table.
    add: (name, type, fields) => call(`${name}/${type}`, { method: 'POST', body: new URLSearchParams(fields) }),
    records: async (name, type) => JSON.stringify(await call(`${name}/${type}`)),
    awaitTitle: (name, title) => until(`${title} in ${name}`, async () => (await titles(name)).includes(title)),
  };
}

// startSimulator runs "entente dev system" with args until the test t ends, and returns its address.
export async function startSimulator(t, ...args) {
  const child = spawn(process.env.TEST_ENTENTE_BINARY, ['dev', 'system', ...args]), exited = once(child, 'exit');
  t.after(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => { output += data; });
  await until('the simulator', () => output.includes('Ctrl-C') || child.exitCode !== null);
  assert.equal(child.exitCode, null, output);
  return output.match(/http:\S+/)[0];
}

// chooseJob opens the second step of the setup for the job with a title.
export async function chooseJob(tab, title) {
  if (new URL(tab.page.url()).pathname !== '/setup') await tab.open(tab.link('New sync'));
  await tab.open(tab.link(title));
}

// pick presses the button of a product, or of a connected system, in the first place that has no system yet. It returns that place.
export async function pick(tab, name) {
  const open = tab.page.getByRole('region', { name: /^Choose your/ }).first();
  const picker = tab.page.locator(`[aria-labelledby=${await open.getAttribute('aria-labelledby')}]`);
  const button = picker.getByRole('button', { name }).first();
  if (!await button.count()) await tab.press(picker.locator('summary'));
  await tab.press(button);
  await picker.getByRole('button', { name: /^Change/ }).waitFor();
  return picker;
}

// enterAccount picks a product and fills in its account. It returns the product's place.
export async function enterAccount(tab, product, { url, auth, username, secret, 'client-id': clientID }) {
  const picker = await pick(tab, new RegExp(`^${product}$`));
  const field = (label) => picker.getByLabel(label).filter({ visible: true }).first();
  const method = auth ?? (username ? 'basic' : clientID && 'oauth2_client_credentials'), other = picker.locator(`button[value$=".method=${method}"]`);
  if (await other.count()) { // the account does not use the recommended way
    await tab.press(picker.getByText('Other ways to sign in'));
    await tab.press(other);
    await other.waitFor({ state: 'detached' });
  }
  await tab.type(field(/^Address/), url);
  if (username) await tab.type(field(/^(User name|E-mail address)/), username);
  if (clientID) await tab.type(field('Client ID'), clientID);
  if (secret) await tab.type(picker.locator('input[type=password]'), secret);
  return picker;
}

// connect is like enterAccount, and also connects the product.
export async function connect(tab, product, account) {
  const picker = await enterAccount(tab, product, account), done = picker.locator('.badge.ok');
  await tab.press(picker.getByRole('button', { name: `Connect ${product}` }));
  await done.or(tab.page.getByRole('alert')).first().waitFor();
  assert.ok(await done.count(), await tab.page.locator('#content').innerText());
  return picker;
}

// The heading of the setup's preview, and its comparison.
export const previewParts = '#last-step > :is(.page-head, .copy-preview)';

const picturePath = (name) => path.join(process.env.SCREENSHOTS, 'images', `${name}.png`);

const frameHTML = (number, caption, image) => `<!doctype html>
<style>
  body { margin: 0; background: #f6f7f9; font: 600 20px system-ui, sans-serif }
  header { display: flex; align-items: center; gap: 14px; height: 52px; padding: 0 20px; background: #191c26; color: #fff }
  b { width: 30px; border-radius: 50%; background: #3d4fd6; font-size: 16px; line-height: 30px; text-align: center }
  small { margin-left: auto; color: #c5cad6; font-size: 15px; font-weight: 400 }
  img { display: block; max-width: 960px; max-height: 576px; margin: 6px auto 0 }
</style>
<header><b>${number}</b>${caption}<small>Zendesk and Jira are simulators</small></header>
<img src="data:image/png;base64,${image.toString('base64')}">`;

// Tab is one user's browser tab. Its methods reach each control with the Tab key.
class Tab {
  // Patterns of console errors that the test causes on purpose, such as /403/.
  expectedErrors = [];
  // The path of each screen on which the user has operated a control, in order.
  screens = [];

  constructor(page, errors) {
    this.page = page;
    const record = (text) => {
      if (!this.expectedErrors.some((pattern) => pattern.test(text))) errors.push(`${page.url()}: ${text}`);
    };
    page.on('console', (message) => message.type() === 'error' && record(message.text()));
    page.on('pageerror', (error) => record(error.message));
    page.on('dialog', (dialog) => {
      record(`a script opened a dialog: ${dialog.message()}`);
      dialog.dismiss();
    });
  }

  // These return locators. A name is a substring or a regular expression.
  button(name) { return this.page.getByRole('button', { name }).first(); }
  link(name) { return this.page.getByRole('link', { name }).first(); }
  field(name) { return this.page.getByLabel(name).and(this.page.locator('input, select, textarea')).filter({ visible: true }).first(); }

  // goto opens a path of the current site.
  goto(path) { return this.page.goto(new URL(path, this.page.url()).href); }

  // see waits until text is visible. It does not reload, so it also tests live updates.
  async see(text) {
    try {
      await this.page.getByText(text).filter({ visible: true }).first().waitFor();
    } catch {
      assert.fail(`${text} is not on ${this.page.url()}:\n${await this.page.locator('body').innerText()}`);
    }
  }

  // seeAfterReload is like see for a page that is not live.
  seeAfterReload(text) {
    return until(`${text} on ${this.page.url()}`, async () => {
      if (await this.page.getByText(text).filter({ visible: true }).count()) return true;
      await this.page.reload();
    });
  }

  // focus presses Tab until a control, or the group of a radio button, has the focus.
  async focus(control) {
    try {
      await control.waitFor();
    } catch {
      assert.fail(`${control} is not on ${this.page.url()}:\n${await this.page.locator('body').innerText()}`);
    }
    await this.page.waitForLoadState();
    const { pathname } = new URL(this.page.url());
    if (this.screens.at(-1) !== pathname) this.screens.push(pathname);
    for (let presses = 0; presses < 400; presses++) {
      const key = await control.evaluate((e) => {
        const active = e.ownerDocument.activeElement;
        if (e === active || e.type === 'radio' && active.name === e.name && active.form === e.form) return null;
        return active.compareDocumentPosition(e) & Node.DOCUMENT_POSITION_PRECEDING ? 'Shift+Tab' : 'Tab';
      });
      if (!key) return;
      await this.page.keyboard.press(key);
    }
    assert.fail(`the Tab key does not reach ${control} on ${this.page.url()}`);
  }

  // press activates a link, button or summary.
  async press(control) {
    await this.focus(control);
    await this.page.keyboard.press('Enter');
  }

  // open is like press, and waits until another page has loaded.
  async open(control) {
    await this.focus(control);
    await Promise.all([this.page.waitForEvent('load'), this.page.keyboard.press('Enter')]);
  }

  // confirm presses a button that asks for confirmation, confirms, and waits for the next page.
  async confirm(control) {
    await this.press(control);
    await this.open(this.page.locator('#confirm-yes'));
  }

  // type replaces the text of a field.
  async type(control, text) {
    await this.focus(control);
    await this.page.keyboard.press('ControlOrMeta+a');
    await (text ? this.page.keyboard.insertText(text) : this.page.keyboard.press('Delete'));
  }

  // check sets a checkbox, or selects a radio button.
  async check(control, checked = true) {
    await this.focus(control);
    for (let presses = 0; presses < 100 && !await control.evaluate((e) => e === document.activeElement); presses++) {
      await this.page.keyboard.press('ArrowDown');
    }
    if (await control.isChecked() !== checked) await this.page.keyboard.press('Space');
  }

  // select chooses the first option whose label contains text.
  async select(control, text) {
    await this.focus(control);
    const distance = await control.evaluate((e, text) => {
      const options = [...e.options].filter((o) => !o.disabled);
      const index = options.findIndex((o) => o.label === text), near = options.findIndex((o) => o.label.includes(text));
      if (near < 0) throw new Error(`no option ${text} among ${options.map((o) => o.label)}`);
      return (index < 0 ? near : index) - options.indexOf(e.selectedOptions[0]);
    }, text);
    await this.page.keyboard.press('Space'); // an open list reports only the final choice as a change
    for (let i = 0; i < Math.abs(distance); i++) await this.page.keyboard.press(distance > 0 ? 'ArrowDown' : 'ArrowUp');
    await this.page.keyboard.press('Enter');
    await until(`the option ${text}`, () => control.evaluate((e, text) => e.selectedOptions[0].label.includes(text), text));
  }

  // picture saves a picture for docs/images, of the elements that parts selects or else of the window.
  async picture(name, parts) {
    if (process.env.SCREENSHOTS) await this.#capture(parts, { path: picturePath(name) });
  }

  // previewPicture saves a picture of the setup's preview, 1000 px wide.
  async previewPicture(name) {
    if (process.env.SCREENSHOTS) await this.#captureAtWidth(1300, previewParts, { path: picturePath(name) });
  }

  // frame saves a frame of the README's animation: a caption above the elements that parts selects, which shrink if they do not fit.
  // width is that of the window. The default makes the console's content fill the frame.
  async frame(number, caption, parts, width = 1240) {
    if (!process.env.SCREENSHOTS) return;
    const image = await this.#captureAtWidth(width, parts);
    const page = await this.page.context().browser().newPage({ viewport: { width: 960, height: 640 } });
    await page.setContent(frameHTML(number, caption, image));
    await page.screenshot({ path: picturePath(`frames/${number}`) });
    await page.close();
  }

  // captureAtWidth is like capture, in a window so high that a bar at its bottom covers nothing.
  async #captureAtWidth(width, parts, options) {
    const size = this.page.viewportSize();
    await this.page.setViewportSize({ width, height: 1600 });
    const image = await this.#capture(parts, options);
    await this.page.setViewportSize(size);
    return image;
  }

  // capture returns a PNG of the elements that parts selects, or else of the window. options are those of Playwright's screenshot.
  async #capture(parts, options) {
    const { page } = this;
    await page.evaluate(() => document.activeElement.blur());
    if (parts) await page.evaluate(() => scrollTo(0, 0));
    const clip = parts && await page.locator(parts).evaluateAll((all) => {
      const boxes = all.map((e) => e.getBoundingClientRect()).filter((box) => box.height), margin = 10;
      const edge = (pick, side) => pick(...boxes.map((box) => box[side]));
      const x = edge(Math.min, 'left') - margin, y = edge(Math.min, 'top') - margin;
      return { x, y, width: edge(Math.max, 'right') + margin - x, height: edge(Math.max, 'bottom') + margin - y };
    });
    return page.screenshot({ ...options, fullPage: !!parts, clip });
  }

  // inspect checks the screen, wide in light colors and narrow in dark ones: no serious or critical finding of
  // axe, no horizontal scrolling, no broken word, and no direction override or jargon in its text. name identifies its screenshots.
  async inspect(name) {
    const { page } = this, dir = process.env.SCREENSHOTS;
    await page.waitForLoadState();
    await page.evaluate(() => document.fonts.ready);
    if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(axe.source);
    const problems = [];
    for (const [width, colorScheme, checked] of [[390, 'light'], [360, 'dark', true], [1280, 'dark'], [1280, 'light', true]]) {
      if (!checked && !dir) continue;
      await page.setViewportSize({ width, height: 800 });
      await page.emulateMedia({ colorScheme });
      if (dir) await page.evaluate(() => scrollTo(0, 0));
      if (dir) await page.screenshot({ path: path.join(dir, `${name}-${width}-${colorScheme}.png`), fullPage: true, caret: 'initial' });
      if (checked) problems.push(...(await page.evaluate(findProblems)).map((problem) => `${name} at ${width} px: ${problem}`));
    }
    problems.push(...(await page.evaluate(findJargon, jargon)).map((passage) => `${name} has jargon: ${passage}`));
    assert.deepEqual(problems, []);
  }
}

// findProblems runs in the browser.
async function findProblems() {
  const { violations } = await axe.run(document, { iframes: false, preload: false, resultTypes: ['violations'], rules: { 'target-size': { enabled: true } } });
  const problems = violations.filter((v) => ['serious', 'critical'].includes(v.impact))
    .map((v) => `${v.id}: ${v.nodes[0].html.slice(0, 200)} ${v.nodes[0].failureSummary}`);
  const { scrollWidth, clientWidth } = document.documentElement;
  if (scrollWidth > clientWidth) {
    const wide = [...document.body.querySelectorAll('*')].find((e) => e.getBoundingClientRect().right > clientWidth + 1 && !e.closest('.scroll'));
    problems.push(`the page is ${scrollWidth} px wide because of ${wide?.outerHTML.slice(0, 200)}`);
  }
  if (/\p{Bidi_Control}/u.test(document.body.innerText)) problems.push('the text contains a direction-changing character');
  // A longer word, or one in an address or a code, may have to break.
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = document.createRange();
  while (texts.nextNode()) {
    const text = texts.currentNode;
    if (!text.parentElement.checkVisibility() || text.parentElement.closest('textarea, #invitation-code')) continue;
    for (const { 0: word, index } of text.data.matchAll(/(?<!\S)[\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Greek}]{2,14}(?=[.,:;!?]?(\s|$))/gu)) {
      range.setStart(text, index);
      range.setEnd(text, index + word.length);
      const lines = new Set([...range.getClientRects()].filter((box) => box.width).map((box) => Math.round(box.top)));
      const isClipped = () => { for (let e = text.parentElement; e; e = e.parentElement) if (getComputedStyle(e).clipPath !== 'none') return true; };
      if (lines.size > 1 && !isClipped()) problems.push(`the word "${word}" is broken in ${text.parentElement.outerHTML.slice(0, 200)}`);
    }
  }
  return problems;
}

// findJargon runs in the browser. It checks only an agent's console, and not the manual, the hub's page, the tour or a simulator.
function findJargon(patterns) {
  if (!document.querySelector('#nav a[href="/syncs"]')) return [];
  const prose = (node) => {
    if (node.nodeType !== Node.ELEMENT_NODE) return node.textContent;
    if (node.matches('pre, textarea, noscript, [translate=no], .manual')) return '';
    const labels = ['aria-label', 'data-label', 'data-confirm', 'placeholder'].map((name) => node.getAttribute(name));
    return [...labels, ...[...node.childNodes].map(prose)].join('\n');
  };
  const allowed = patterns.filter((p) => p.startsWith('!')).map((p) => p.slice(1)), banned = patterns.filter((p) => !p.startsWith('!'));
  return prose(document.documentElement).replace(new RegExp(allowed.join('|'), 'gi'), '').match(new RegExp(`.{0,60}(${banned.join('|')}).{0,60}`, 'gi')) ?? [];
}
