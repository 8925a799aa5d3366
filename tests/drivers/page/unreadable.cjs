// Finds the parts of the page that a user cannot read without scrolling.

/** Runs in the page. Returns the texts of the elements that are scrolled away or covered, or whose letters are too small. */
function unreadable(selector) {
  return [...document.querySelectorAll(selector)].filter((node) => {
    const { x, top, bottom, width } = node.getBoundingClientRect();
    const isCovered = [top + 3, bottom - 3].some((y) => !(node.closest(".server") ?? node).contains(document.elementFromPoint(x + width / 2, y)));
    return isCovered || parseFloat(getComputedStyle(node).fontSize) * (node.getScreenCTM?.().a ?? 1) < 10.5;
  }).map((node) => node.textContent);
}

module.exports = { unreadable };
