// The tab with the picture of an anomaly, if the checker has found one that has a picture.

import { CyclePicture } from "./cycle.js";
import { by, prose } from "./dom.js";
import { plural } from "./format.js";
import { OrderPicture } from "./order.js";
import { report } from "./report.js";

/** @import { LegalOrder } from "./types.js" */

/** The room above the picture, and that which stays visible below the misfit, in pixels. */
const MISFIT_MARGIN = 50;

/** @param {LegalOrder} order */
function keyOf({ object, earlier, is_longest, unplaced }) {
  const order = is_longest ? "the longest legal order" : "the longest legal order that was found";

  return [
    `The operations on ${object}, each from its invocation to its completion. The line is ${order}:`,
    "a dot is where an operation takes effect. The red one can't take effect anywhere in its interval.",
    unplaced.length ? "Pale ones were in flight or have failed, and do not help." : "",
    earlier ? `The order begins with ${plural(earlier, "earlier operation")}.` : "",
  ].join(" ");
}

/** Returns the picture, or `null` if there is none. */
export function newAnomaly() {
  const { cycle, legal_order: order } = report;

  if (cycle) {
    by("anomaly-key").append("Each transaction has to come before the next, and the last before the first.");
    return new CyclePicture(cycle);
  }
  if (!order) return null;

  by("anomaly-key").append(...prose(keyOf(order)));
  const picture = new OrderPicture(order);

  // The failure is at the right end. The frame has a width only once its tab is open.
  const frame = by("anomaly-frame");
  const observer = new ResizeObserver(() => {
    if (!frame.clientWidth) return;
    frame.scrollLeft = frame.scrollWidth;
    by("tab-anomaly").scrollTop = picture.misfit.y + 2 * MISFIT_MARGIN - by("tab-anomaly").clientHeight;
    observer.disconnect();
  });
  observer.observe(frame);
  return picture;
}
