// The place of the details panel. Dragging its left edge changes its width, which the browser remembers.
import type { ComponentChildren, TargetedPointerEvent } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { load, store } from '../app/storage';

const widths = { least: 280, usual: 380, most: 900 }; // px
const keySteps: Record<string, number> = { ArrowLeft: 40, ArrowRight: -40 };

export const DetailsSlot = ({ children }: { children: ComponentChildren }) => {
  const [width, setWidth] = useState(() => load('detailsWidth', widths.usual));
  const slot = useRef<HTMLDivElement>(null);
  const resize = (wanted: number) => {
    const allowed = Math.round(Math.min(widths.most, Math.max(widths.least, wanted)));
    setWidth(allowed);
    store('detailsWidth', allowed);
  };
  const drag = (event: TargetedPointerEvent<HTMLElement>) => {
    if (event.currentTarget.hasPointerCapture(event.pointerId))
      resize(slot.current!.getBoundingClientRect().right - event.clientX);
  };
  return (
    <div class="details-slot" ref={slot} style={{ '--details-width': `${width}px` }}>
      <div
        role="separator"
        tabIndex={0}
        title="Drag to change the width"
        aria-label="Width of the panel"
        aria-orientation="vertical"
        aria-valuemin={widths.least}
        aria-valuemax={widths.most}
        aria-valuenow={width}
        onPointerDown={(event) => event.currentTarget.setPointerCapture(event.pointerId)}
        onPointerMove={drag}
        onKeyDown={({ key }) => key in keySteps && resize(slot.current!.offsetWidth + keySteps[key])}
      />
      {children}
    </div>
  );
};
