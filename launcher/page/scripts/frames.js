// Draws animation frames only while something moves, so that an open page leaves the processors to the ensemble.

/** @typedef {(now: number, elapsed: number) => boolean} Draw Draws a frame. Returns true if another one must follow. The times are in
 * milliseconds, and `elapsed` is 0 for the first frame of a movement. */

/** @type {Draw} */
let draw = () => false;
/** @type {number | null} */
let previous = null; // the time of the previous frame of this movement
let isRequested = false;

/** @param {number} now */
function drawFrame(now) {
  isRequested = false;
  const isMoving = draw(now, now - (previous ?? now));
  previous = isMoving ? now : null;
  if (isMoving) requestFrame();
}

/** Requests one frame. An input of the user needs no call. */
export function requestFrame() {
  if (!isRequested) requestAnimationFrame(drawFrame);
  isRequested = true;
}

/** Draws the first frame, and one after each input of the user.
 * @param {Draw} drawing */
export function beginFrames(drawing) {
  draw = drawing;
  for (const type of ["click", "keydown", "input", "hashchange"]) addEventListener(type, requestFrame, { capture: true });
  requestFrame();
}
