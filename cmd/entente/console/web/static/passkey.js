// Makes the button with data-passkey post its form twice: first for the options of a WebAuthn ceremony, and then with
// the authenticator's answer.
'use strict';

document.querySelector('[data-passkey]')?.addEventListener('click', async (event) => {
  event.preventDefault();
  const button = event.currentTarget, { form } = button, problem = document.getElementById('passkey-error');
  problem.hidden = true;
  form.elements.credential.value = '';
  try {
    if (!window.PublicKeyCredential?.parseRequestOptionsFromJSON) throw new Error('This browser is too old for passkeys. Use a password.');
    const response = await fetch(form.action, { method: 'POST', body: new URLSearchParams(new FormData(form, button)) });
    if (response.redirected) return location.assign(response.url); // to sign in again
    const { error, ceremony, options } = await response.json();
    if (error) throw new Error(error);
    const credential = await (options.publicKey.user
      ? navigator.credentials.create({ publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(options.publicKey) })
      : navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(options.publicKey) }));
    form.elements.ceremony.value = ceremony;
    form.elements.credential.value = JSON.stringify(credential);
    form.requestSubmit(button);
  } catch (error) {
    problem.hidden = false;
    problem.textContent = {
      NotAllowedError: 'No passkey was confirmed. Try again, or use a password.',
      InvalidStateError: 'This device has a passkey for your account already.',
    }[error.name] ?? error.message;
  }
});
