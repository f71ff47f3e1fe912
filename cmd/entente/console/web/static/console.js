// Behavior that all pages of the console share. Pages select it with attributes:
//
//   data-confirm="TEXT"  on a form or its submit button: ask before submitting
//   data-open="ID"       on a button: open that dialog; data-close closes the enclosing one
//   data-copy="ID"       on a button: copy that element's value or text
//   data-check-all="N"   on a checkbox: set all checkboxes of its form that are named N
//   data-filter="ID"     on a search field: show only the buttons in that element that contain its text, and their data-group
//   data-draft           on a form with an id: post it after each edit and for each button named "action",
//                        and merge the answer into it; a text with data-lazy is posted when complete
//   data-time-zones      on a datalist: fill it with the time zones that the browser knows
//   data-live            on the body, set by Page.Live: update the elements with data-refresh
'use strict';

const refreshMilliseconds = 3000;
const byId = (id) => document.getElementById(id);

// localizeTimes shows times in the browser's zone. The server writes them in UTC.
function localizeTimes(root) {
  const format = new Intl.DateTimeFormat('en-US', {
    year: 'numeric', month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', second: '2-digit',
    hourCycle: 'h23', timeZoneName: 'short',
  });
  for (const time of root.querySelectorAll('time[datetime]')) {
    const date = new Date(time.dateTime);
    if (isNaN(date)) continue;
    time[time.title ? 'title' : 'textContent'] = format.format(date);
    if ('date' in time.dataset) {
      const year = time.textContent.includes(',') ? 'numeric' : undefined;
      time.textContent = date.toLocaleDateString('en-US', { year, month: 'short', day: 'numeric' });
    }
  }
}

// showConnectionProblem shows a banner, or removes it if text is empty.
function showConnectionProblem(text) {
  const region = byId('offline');
  if (region.textContent === text) return;
  region.className = text && 'notice warn';
  region.textContent = text;
}

function connectionProblem(status) {
  if (status === 401) return 'Your session has ended. Reload the page to sign in again.';
  return 'This page cannot be updated, so it shows the last known data. Retrying.';
}

// isBusy reports whether an update would disturb what the user is doing.
function isBusy() {
  const edited = (e) => {
    if (e.matches('select')) return [...e.options].some((o, i) => o.selected !== o.defaultSelected && (i > 0 || o.defaultSelected));
    return e.matches('[type=checkbox], [type=radio]') ? e.checked !== e.defaultChecked : e.value !== e.defaultValue;
  };
  return document.querySelector('dialog[open], form[aria-busy]') || !getSelection().isCollapsed ||
    document.activeElement?.matches('select') || [...document.querySelectorAll('#content :is(input, select, textarea)')].some(edited);
}

async function refresh() {
  let response, page;
  try {
    response = await fetch(location.href, { headers: { 'X-Live': '1' }, redirect: 'manual', signal: AbortSignal.timeout(10000) });
    page = new DOMParser().parseFromString(await response.text(), 'text/html');
  } catch {
    return showConnectionProblem(connectionProblem(0));
  }
  if (response.type === 'opaqueredirect' || response.status === 404) { // the page's subject is gone, or done
    if (!isBusy()) location.reload();
    return;
  }
  if (!response.ok) return showConnectionProblem(connectionProblem(response.status));
  showConnectionProblem('');
  localizeTimes(page);
  document.title = page.title;
  document.body.toggleAttribute('data-live', page.body.hasAttribute('data-live'));
  for (const region of document.querySelectorAll('[data-refresh]')) {
    const update = page.getElementById(region.id);
    if (!update || region.id === 'content' && isBusy()) continue;
    Idiomorph.morph(region, update, { callbacks: { beforeAttributeUpdated: (name) => name !== 'open' } });
    htmx.process(region);
  }
}

async function refreshWhileLive() {
  while (document.body.hasAttribute('data-live')) {
    await new Promise((resolve) => setTimeout(resolve, refreshMilliseconds));
    if (!document.hidden) await refresh();
  }
}

// draft is the state of the page's form with data-draft. An answer is dropped if the user has edited the form
// since its request, because it would undo that edit. Actions are repeated until an answer is merged.
const draft = { edits: 0, actions: [], timer: 0 };

async function postDraft(form) {
  clearTimeout(draft.timer);
  const edits = ++draft.edits, body = new URLSearchParams(new FormData(form));
  for (const action of draft.actions) body.append('action', action);
  form.toggleAttribute('data-pending', true);
  let status = 0, update;
  try {
    // The buttons named "action" hide the form's property of that name.
    const response = await fetch(form.getAttribute('action'), { method: 'POST', body, headers: { 'X-Live': '1' } });
    status = response.status;
    update = new DOMParser().parseFromString(await response.text(), 'text/html').getElementById(form.id);
  } catch { /* reported below */ }
  if (edits !== draft.edits) return;
  draft.actions = [];
  if (!update) return showConnectionProblem(status === 401 ? connectionProblem(401) : 'The last change could not be checked. Your input is kept; try again.');
  showConnectionProblem('');
  const typing = document.activeElement.matches('input[type=text], textarea');
  Idiomorph.morph(form, update, { ignoreActiveValue: typing, callbacks: { beforeAttributeUpdated: (name) => name !== 'open' } });
}

for (const type of ['input', 'change']) {
  document.addEventListener(type, ({ target }) => {
    if (!target.form?.hasAttribute('data-draft')) return;
    const onChange = target.matches('select, [data-lazy]');
    if (type === 'change' && !onChange) return;
    draft.edits++;
    clearTimeout(draft.timer);
    target.form.toggleAttribute('data-pending', true);
    if (type === 'change' || !onChange) draft.timer = setTimeout(postDraft, onChange ? 0 : 300, target.form);
  });
}

document.addEventListener('submit', (event) => {
  if (!event.target.hasAttribute('data-draft') || event.submitter?.name !== 'action') return;
  event.preventDefault();
  draft.actions.push(event.submitter.value);
  postDraft(event.target);
});

let confirmedForm = null;

document.addEventListener('submit', (event) => {
  const form = event.target, button = event.submitter;
  if (form.method !== 'post') return;
  const question = button?.dataset.confirm ?? form.dataset.confirm;
  if (form.hasAttribute('aria-busy')) return event.preventDefault(); // a double click
  if (!question || confirmedForm === form) {
    setTimeout(() => { // after the other listeners, which may cancel the submission
      if (event.defaultPrevented) return;
      form.setAttribute('aria-busy', 'true');
      setTimeout(() => form.removeAttribute('aria-busy'), 30000); // the response may be a download
    });
    return;
  }
  event.preventDefault();
  event.stopPropagation();
  const dialog = byId('confirm'), label = button?.textContent.trim() || 'Confirm';
  byId('confirm-title').textContent = label + '?';
  byId('confirm-text').textContent = question;
  byId('confirm-yes').textContent = label;
  byId('confirm-yes').className = button?.classList.contains('danger') ? 'primary danger' : 'primary';
  dialog.returnValue = '';
  dialog.onclose = () => {
    if (dialog.returnValue !== 'yes') return;
    confirmedForm = form;
    form.requestSubmit(button);
    confirmedForm = null;
  };
  dialog.showModal();
}, true);

// showProgress shows the steps of a slow setup while the browser waits for the next page.
async function showProgress(idle = 0) {
  await new Promise((resolve) => setTimeout(resolve, 1000));
  const response = await fetch('/setup/progress', { headers: { 'X-Live': '1' }, redirect: 'manual' }).catch(() => null);
  const text = response?.ok ? new DOMParser().parseFromString(await response.text(), 'text/html').body.textContent.trim() : '';
  Object.assign(byId('progress'), { className: text && 'notice info', textContent: text });
  if (text || idle < 5) showProgress(text ? 0 : idle + 1);
}

if (/^\/(setup|syncs)\//.test(location.pathname)) addEventListener('beforeunload', () => { showProgress(); });

// The back button may restore a page that was left by submitting a form.
addEventListener('pageshow', () => document.querySelectorAll('form[aria-busy]').forEach((form) => form.removeAttribute('aria-busy')));

document.addEventListener('click', async (event) => {
  const control = event.target.closest('button, input');
  if (!control) return;
  const { open, close, copy, checkAll } = control.dataset;
  if (control.matches('.menu-button')) control.ariaExpanded = control.ariaExpanded !== 'true';
  if (open) byId(open).showModal();
  if (close !== undefined) control.closest('dialog').close();
  if (checkAll) for (const box of control.form.elements) if (box.name === checkAll) box.checked = control.checked;
  if (copy) {
    const source = byId(copy), label = [...control.childNodes];
    try {
      await navigator.clipboard.writeText(source.value ?? source.textContent);
      if (control.textContent === 'Copied') return;
      control.textContent = 'Copied';
      setTimeout(() => control.replaceChildren(...label), 2000);
    } catch { // the browser does not allow it, so let the user copy
      source.select ? source.select() : getSelection().selectAllChildren(source);
    }
  }
});

document.addEventListener('input', ({ target }) => {
  if (!target.dataset.filter) return;
  const words = target.value.toLowerCase().split(/\s+/);
  for (const group of byId(target.dataset.filter).querySelectorAll('[data-group]')) {
    const buttons = [...group.querySelectorAll('button')];
    for (const b of buttons) b.hidden = !words.every((word) => `${group.firstElementChild.textContent} ${b.textContent} ${b.value}`.toLowerCase().includes(word));
    group.hidden = buttons.every((b) => b.hidden);
  }
});

document.addEventListener('keydown', (event) => { // Enter picks the first match
  if (event.key !== 'Enter' || !event.target.dataset.filter) return;
  event.preventDefault();
  if (event.target.value) byId(event.target.dataset.filter).querySelector('button:not([hidden])')?.click();
});

document.addEventListener('htmx:afterSwap', () => localizeTimes(document));
document.addEventListener('htmx:afterRequest', ({ detail }) => {
  if (detail.successful) showConnectionProblem('');
});
for (const name of ['htmx:responseError', 'htmx:sendError']) {
  document.addEventListener(name, ({ detail: { xhr } }) => showConnectionProblem(
    xhr.status === 401 ? connectionProblem(401) : 'The last change could not be checked. Your input is kept; try again.'));
}

document.querySelector('[data-time-zones]')?.append(...Intl.supportedValuesOf('timeZone').map((zone) => new Option(zone, zone)));
localizeTimes(document);
(document.querySelector('[aria-invalid=true]') ?? document.querySelector('[data-form-error]'))?.focus();
refreshWhileLive();
