// Furo has this as an inline script, which the Content-Security-Policy of a member forbids.
document.body.dataset.theme = localStorage.getItem('theme') ?? 'auto';
