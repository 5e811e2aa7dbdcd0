// A text field above a list of the matching options. The arrow keys move through the list, and Enter selects.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

export interface Option {
  group?: string;
  text: string;
  aside?: ComponentChildren;
  run: () => void;
}

interface Props {
  label: string;
  placeholder: string;
  typed: string;
  onType: (text: string) => void;
  options: Option[];
  children?: ComponentChildren; // below the options
}

export const Picker = ({ label, placeholder, typed, onType, options, children }: Props) => {
  const [wanted, setAt] = useState(0);
  const at = Math.min(wanted, Math.max(0, options.length - 1));
  const list = useRef<HTMLDivElement>(null);
  useEffect(() => {
    list.current?.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' });
  }, [at, typed]);
  const keys = (event: KeyboardEvent) => {
    if (event.key === 'ArrowDown') setAt((at + 1) % Math.max(1, options.length));
    else if (event.key === 'ArrowUp') setAt((at + options.length - 1) % Math.max(1, options.length));
    else if (event.key === 'Enter') options[at]?.run();
    else return;
    event.preventDefault();
  };
  return (
    <>
      <input
        placeholder={placeholder}
        role="combobox"
        aria-expanded={options.length > 0}
        aria-controls="options"
        aria-label={label}
        autocapitalize="none"
        autocomplete="off"
        spellcheck={false}
        data-autofocus
        aria-activedescendant={options.length ? `option-${at}` : undefined}
        value={typed}
        onKeyDown={keys}
        onInput={(e) => {
          onType(e.currentTarget.value);
          setAt(0);
        }}
      />
      <div
        class="palette-list"
        role="listbox"
        id="options"
        aria-label={`${label}s`}
        hidden={!options.length}
        ref={list}
      >
        {options.map((option, i) => [
          option.group !== options[i - 1]?.group && (
            <div class="group" role="presentation" key={option.group}>
              {option.group}
            </div>
          ),
          <div class="option" role="option" id={`option-${i}`} key={i} aria-selected={i === at} onClick={option.run}>
            <span>{option.text}</span>
            {option.aside}
          </div>,
        ])}
      </div>
      {children}
    </>
  );
};
