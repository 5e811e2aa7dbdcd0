// Gives each example a button that copies it.

// A command follows a prompt, and goes on after a backslash or to the end of its here-document.
const command = /^\w*\$ (.*<<'?EOF'?\n[^]*?\nEOF$|(?:.*\\\n)*.*)/gm;

// Of a terminal session, only the commands are copied, without their prompts.
const textToCopy = (block) => {
  const text = block.querySelector('pre').textContent.trimEnd();
  if (!block.closest('.highlight-console')) return text;
  const commands = [...text.matchAll(command)].map((found) => found[1]);
  return commands.length ? commands.join('\n') : text;
};

// A member usually serves plain HTTP, where navigator.clipboard does not exist.
const copy = (text) => {
  const fill = (event) => {
    event.clipboardData.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  const copied = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  return copied;
};

for (const block of document.querySelectorAll('div:not(.highlight-text) > div.highlight')) {
  const button = Object.assign(document.createElement('button'), { className: 'copy', textContent: 'Copy' });
  button.addEventListener('click', () => {
    button.textContent = copy(textToCopy(block)) ? 'Copied' : 'Not copied';
    setTimeout(() => (button.textContent = 'Copy'), 2000);
  });
  block.append(button);
}
