// Finds the passwords in statements, so that none is stored or put into an address.
import { tokenize } from './tokens';

// Whether the text may hold a password. The test is generous, because a mistyped statement holds one too.
export const isSecret = (text: string): boolean =>
  /password|createUser|\b(CREATE|ALTER|REPLACE)\s+(CURRENT\s+)?USER\b/i.test(text);

// A statement that takes its password from a parameter has neither a string nor a comment that could hold one.
export const mayQuoteSecret = (text: string): boolean =>
  isSecret(text) && tokenize(text).some(({ kind }) => kind === 'string' || kind === 'comment');

// What precedes a password in a command or in the call of a procedure. Strings are written as '' here.
const beforePassword = /(\bPASSWORD( FROM( \S+ TO)?)?|change(User)?Password \((.* ,)?|createUser \( \S+ ,)$/i;

// Replaces the strings that certainly are passwords with a parameter, and keeps the rest of the text.
export const withoutPasswords = (text: string): string => {
  const words: string[] = [];
  const parts = tokenize(text).map(({ kind, text: token }) => {
    const isPassword = kind === 'string' && beforePassword.test(words.slice(-5).join(' '));
    if (kind !== 'comment' && token.trim()) words.push(kind === 'string' ? "''" : token);
    return isPassword ? '$password' : token;
  });
  return parts.join('');
};
