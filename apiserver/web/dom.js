// Elements. Everything shown goes through text nodes and properties: names come from users and never become markup.

// Makes an element. Properties: on... is a listener, style an object, the rest attributes; true is an empty one, false, null and undefined none.
export function make(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties || {})) {
    if (name.startsWith("on") || name === "checked") element[name] = value;
    else if (name === "style")
      for (const [key, one] of Object.entries(value)) element.style.setProperty(key, one);
    else if (value !== false && value !== null && value !== undefined)
      element.setAttribute(name, value === true ? "" : value);
  }
  element.append(
    ...children
      .flat(3)
      .filter((child) => child !== null && child !== undefined && child !== false && child !== ""),
  );
  return element;
}

// Makes the children of an element what is wanted. Elements that are there already stay, and with them focus, selection, scrolling and what was
// typed. Those with a data-key are found by it when their place changes.
export function show(parent, ...wanted) {
  const box = document.createDocumentFragment();
  box.append(
    ...wanted
      .flat(3)
      .filter((child) => child !== null && child !== undefined && child !== false && child !== ""),
  );
  takeChildren(parent, box);
}

function takeChildren(old, now) {
  const keyed = new Map();
  for (const child of old.children) if (child.dataset.key) keyed.set(child.dataset.key, child);
  let at = old.firstChild;
  for (const next of [...now.childNodes]) {
    const key = next.dataset?.key;
    const known = key ? keyed.get(key) : at && !at.dataset?.key ? at : null;
    if (!known || known.nodeName !== next.nodeName) {
      old.insertBefore(next, at);
      continue;
    }
    if (known === at) at = at.nextSibling;
    else old.insertBefore(known, at);
    keyed.delete(key);
    take(known, next);
  }
  while (at) {
    const gone = at;
    at = at.nextSibling;
    gone.remove();
  }
}

function take(old, now) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data !== now.data) old.data = now.data;
    return;
  }
  for (const { name } of [...old.attributes])
    if (name !== "style" && !now.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of now.attributes)
    if (name !== "style" && old.getAttribute(name) !== value) old.setAttribute(name, value);
  if (old.style.cssText !== now.style.cssText) old.style.cssText = now.style.cssText;
  for (const name of ["onclick", "onchange", "onkeydown", "onfocus"])
    if (old[name] !== now[name]) old[name] = now[name];
  if (now.nodeName === "INPUT") old.checked = now.checked;
  if (now.chart)
    old.draw(now.chart); // it has children of its own
  else takeChildren(old, now);
}

export const byId = (id) => document.getElementById(id);
