const fs = require("node:fs");
const path = require("node:path");
const { chromium } = require("playwright-core");

/** Returns $OSTRAKA_CHROMIUM, or the browser on the PATH. */
function locate() {
  const candidates = process.env.PATH.split(path.delimiter).flatMap((directory) =>
    ["chromium", "chromium-browser", "google-chrome"].map((name) => path.join(directory, name)),
  );
  const found = process.env.OSTRAKA_CHROMIUM ?? candidates.find((file) => fs.existsSync(file));
  if (!found) throw new Error("Chromium was not found. Install it, or set OSTRAKA_CHROMIUM.");
  return found;
}

/** Runs a task with a browser that resolves no host names, so pages must work offline. */
async function withBrowser(task) {
  const browser = await chromium.launch({
    executablePath: locate(),
    args: ["--disable-gpu", "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
  });
  try {
    await task(browser);
  } finally {
    await browser.close();
  }
}

module.exports = { locate, withBrowser };
