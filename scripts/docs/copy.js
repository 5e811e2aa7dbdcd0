// Gives each example a button that copies it.

// A command follows a prompt, and goes on after a backslash or to the end of its here-document.
const command = /^(\w*)\$ (.*<<'?EOF'?\n[^]*?\nEOF$|(?:.*\\\n)*.*)/gm;

// Of a terminal session, only the commands are copied, without their prompts. Commands for different machines are never
// copied together: each stretch on one machine is a part of its own.
const partsToCopy = (block) => {
  const text = block.querySelector('pre').textContent.trimEnd();
  const parts = [];
  for (const [, machine, line] of block.closest('.highlight-console') ? text.matchAll(command) : []) {
    if (parts.at(-1)?.machine === machine) parts.at(-1).text += `\n${line}`;
    else parts.push({ machine, text: line });
  }
  return parts.length ? parts : [{ machine: '', text }];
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
  const parts = partsToCopy(block);
  const buttons = Object.assign(document.createElement('div'), { className: 'copy' });
  parts.forEach(({ machine, text }, i) => {
    const caption = parts.length > 1 ? `Copy ${i + 1}${machine && ` for ${machine}`}` : 'Copy';
    const button = Object.assign(document.createElement('button'), { textContent: caption });
    button.addEventListener('click', () => {
      button.textContent = copy(text) ? 'Copied' : 'Not copied';
      setTimeout(() => (button.textContent = caption), 2000);
    });
    buttons.append(button);
  });
  block.append(buttons);
}
