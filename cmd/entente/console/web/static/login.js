// Moves the token of a login link from the address bar into the form. The token is in the fragment,
// which reaches no server or proxy. The user submits the form, because mail scanners run scripts. A link
// with the parameter "now" is not meant for mail, and signs in at once.
'use strict';

function takeLoginToken() {
  if (!/^#[A-Z2-7]+$/.test(location.hash)) return;
  const form = document.getElementById('login'), button = form.querySelector('button');
  form.elements.link.value = location.hash;
  history.replaceState(null, '', location.pathname + location.search);
  for (const e of document.querySelectorAll('[data-without-link], [data-form-error], #flash')) e.hidden = true;
  document.querySelector('[data-with-link]').hidden = false;
  form.closest('details')?.toggleAttribute('open', true);
  button.classList.add('primary');
  button.focus();
  if (new URLSearchParams(location.search).has('now')) form.requestSubmit(button);
}

addEventListener('hashchange', takeLoginToken);
takeLoginToken();
