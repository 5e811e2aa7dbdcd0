// Icons are drawn on a grid of 16 by 16, with a stroke of 1.5.
const paths = {
  play: 'M5 3.5v9l7-4.5z',
  stop: 'M4.5 4.5h7v7h-7z',
  search: 'M7 11.5a4.5 4.5 0 1 1 0-9 4.5 4.5 0 0 1 0 9zM10.3 10.3 14 14',
  more: 'M3.5 8h.01M8 8h.01M12.5 8h.01',
  plus: 'M8 3.5v9M3.5 8h9',
  minus: 'M3.5 8h9',
  close: 'M4 4l8 8M12 4l-8 8',
  save: 'M4 2.5h8v11L8 10.5l-4 3z',
  fit: 'M2.5 6V2.5H6M10 2.5h3.5V6M13.5 10v3.5H10M6 13.5H2.5V10',
  export: 'M8 2.5V10M5 7l3 3 3-3M3 13.5h10',
  import: 'M8 10V2.5M5 5.5l3-3 3 3M3 13.5h10',
  theme: 'M8 2.5a5.5 5.5 0 1 0 5.5 7.2A4.6 4.6 0 0 1 8 2.5z',
  query: 'M3 4l4 4-4 4M8.5 12H13',
  schema: 'M2.5 3h4v3.5h-4zM9.5 9.5h4V13h-4zM4.5 6.5v5h5',
  cluster:
    'M8 5.5a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM3.5 14a2 2 0 1 0 0-4 2 2 0 0 0 0 4zM12.5 14a2 2 0 1 0 0-4 2 2 0 0 0 0 4z' +
    'M7 5.3 4.5 10M9 5.3l2.5 4.7M5.5 12h5',
  database:
    'M3 4c0-1.1 2.2-2 5-2s5 .9 5 2-2.2 2-5 2-5-.9-5-2zv8c0 1.1 2.2 2 5 2s5-.9 5-2V4M3 8c0 1.1 2.2 2 5 2s5-.9 5-2',
  history: 'M2.5 8a5.5 5.5 0 1 0 1.7-4L2.5 5.6M2.5 2.6v3h3M8 5.2V8l2 1.4',
  performance: 'M3.2 13a6 6 0 1 1 9.6 0M8 9.5l2.6-3',
  down: 'M4.5 6.5 8 10l3.5-3.5',
  access: 'M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 0 1 5 0v2M8 9.7v1.1',
  user: 'M8 8a2.8 2.8 0 1 0 0-5.6A2.8 2.8 0 0 0 8 8zM2.8 13.8c.5-2.5 2.5-3.8 5.2-3.8s4.7 1.3 5.2 3.8',
  side: 'M2.5 3h11v10h-11zM6.5 3v10',
  alert: 'M8 2.5 14 13H2zM8 6.5v3M8 11.4v.01',
  edit: 'M3 13l.7-3L11 2.7 13.3 5 6 12.3z',
  book: 'M8 4.5C6.5 3.3 4.5 3 2 3v9c2.5 0 4.5.3 6 1.5 1.5-1.2 3.5-1.5 6-1.5V3c-2.5 0-4.5.3-6 1.5v9',
  copy: 'M5.5 5.5h8v8h-8zM2.5 10.5v-8h8',
};
export type IconName = keyof typeof paths;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
    <path d={paths[name]} />
  </svg>
);
