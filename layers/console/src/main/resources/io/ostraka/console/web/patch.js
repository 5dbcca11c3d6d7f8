// Updates the document in place, so that selections, the keyboard focus and scroll positions survive a refresh.

/** Gives an element or a table row its identity. Without a key, an element is identified by its position. */
export const keyed = (key, item) => Object.assign(item, { key });

/** Names each node by its tag, first class and key, and numbers those with equal names. */
function identify(nodes) {
  const counts = new Map();
  return nodes.map((node) => {
    const name = `${node.nodeName} ${node.classList?.[0]} ${node.key}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
    return [`${counts.get(name)} ${name}`, node];
  });
}

const words = (text) => text.split(/(\s+)/);

/** Replaces only the words that differ, because assigning the whole text would clear a selection in it. */
function patchText(node, text) {
  const [old, wanted] = [words(node.data), words(text)];
  // If the number of words has changed, those between the common start and the common end count as one.
  if (old.length !== wanted.length) {
    const shorter = Math.min(old.length, wanted.length);
    let [start, end] = [0, 0];
    while (start < shorter && old[start] === wanted[start]) start++;
    while (start + end < shorter && old.at(-1 - end) === wanted.at(-1 - end)) end++;
    for (const all of [old, wanted]) {
      const middle = all.splice(start, all.length - start - end);
      all.splice(start, 0, middle.join(""));
    }
  }
  let offset = 0;
  wanted.forEach((word, i) => {
    if (word !== old[i]) node.replaceData(offset, old[i].length, word);
    offset += word.length;
  });
}

/** An element with its own state has a method `update`, which receives its replacement. */
function patchNode(node, wanted) {
  if (node instanceof Text) {
    if (node.data !== wanted.data) patchText(node, wanted.data);
    return node;
  }
  if (node.update) {
    node.update(wanted);
    return node;
  }
  for (const name of new Set([...node.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    if (value === node.getAttribute(name)) continue;
    // The content security policy rejects the style attribute, but not the property.
    if (name === "style") node.style.cssText = wanted.style.cssText;
    else if (value === null) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
  node.onclick = wanted.onclick;
  patch(node, [...wanted.childNodes]);
  return node;
}

/** Gives an element the wanted children, and reuses those that it has. */
export function patch(parent, wanted) {
  const existing = new Map(identify([...parent.childNodes]));
  const children = identify(wanted).map(([id, node]) => (existing.has(id) ? patchNode(existing.get(id), node) : node));
  const kept = new Set(children);
  for (const node of existing.values()) if (!kept.has(node)) node.remove();

  // Moving a node would clear its focus or selection, so the others move around it.
  const pinned = (node) => node.contains(document.activeElement) || node.contains(getSelection().anchorNode);
  let next = parent.firstChild;
  for (const child of children) {
    if (child === next || (child.parentNode === parent && pinned(child))) next = child.nextSibling;
    else parent.insertBefore(child, next);
  }
}
