//! A headless Chromium, driven by its DevTools protocol over pipes. It opens only local files
//! and pages on loopback.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::{LIMIT, eventually, store, text, there_is};

/// The protocol uses descriptors 3 and 4. No name is resolved, so the browser reaches only
/// the address of `serve`.
/// Its sandbox does not start as root.
const START: &str = "exec chromium --headless $([ $(id -u) != 0 ] || echo --no-sandbox) \
    --disable-gpu --no-first-run --no-proxy-server \
    --disable-background-networking --disable-component-update --host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' \
    --window-size=1280,900 --remote-debugging-pipe --user-data-dir=\"$0\" about:blank 3<&0 4>&1 >/dev/null 2>&1";

/// The code of the errors with which Chromium drops a question when the page navigates. Their texts
/// vary with the moment and the version.
const SERVER_ERROR: i32 = -32000;

/// One tab. Any error in its console fails the test.
pub(crate) struct Browser {
    child: Child,
    messages: Receiver<Value>,
    session: Option<Value>,
    _profile: TempDir,
}

impl Browser {
    pub(crate) fn start() -> Option<Self> {
        let profile = there_is("chromium", "--version").then(store)?;
        let mut child = Command::new("sh")
            .args(["-c", START, text(profile.path())])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let (output, (sender, messages)) =
            (BufReader::new(child.stdout.take().unwrap()), channel());
        std::thread::spawn(move || {
            output
                .split(0)
                .map_while(|bytes| serde_json::from_slice(&bytes.ok()?).ok())
                .try_for_each(|it| sender.send(it))
        });
        let mut browser = Browser {
            child,
            messages,
            session: None,
            _profile: profile,
        };
        let tab = browser.call("Target.createTarget", json!({ "url": "about:blank" }));
        browser.session = Some(
            browser.call(
                "Target.attachToTarget",
                json!({ "targetId": tab["targetId"], "flatten": true }),
            )["sessionId"]
                .take(),
        );
        browser.call("Runtime.enable", json!({}));
        browser.call("Log.enable", json!({}));
        Some(browser)
    }

    #[track_caller]
    pub(crate) fn call(&mut self, method: &str, params: Value) -> Value {
        self.try_call(method, params).expect(method)
    }

    /// Returns the error if the browser could not serve a well-formed request.
    #[track_caller]
    fn try_call(&mut self, method: &str, params: Value) -> Result<Value, Value> {
        let mut request = json!({ "id": 1, "method": method, "params": params });
        if let Some(session) = &self.session {
            request["sessionId"] = session.clone();
        }
        self.child
            .stdin
            .as_mut()
            .unwrap()
            .write_all(format!("{request}\0").as_bytes())
            .unwrap();
        loop {
            let mut message = self.messages.recv_timeout(LIMIT).unwrap();
            if message["error"]["code"] == SERVER_ERROR {
                return Err(message["error"].take());
            }
            let is_error = message["method"] == "Runtime.exceptionThrown"
                || message["params"]["entry"]["level"] == "error";
            assert!(
                !is_error
                    && message["error"].is_null()
                    && message["result"]["exceptionDetails"].is_null(),
                "{request}: {message}"
            );
            if message["id"] == 1 {
                return Ok(message["result"].take());
            }
        }
    }

    pub(crate) fn open(&mut self, file: &Path, fragment: &str) {
        self.go(&format!("file://{}{fragment}", text(file)));
    }

    pub(crate) fn go(&mut self, url: &str) {
        self.call("Page.navigate", json!({ "url": url }));
        self.until_loaded(url);
    }

    pub(crate) fn address(&mut self) -> String {
        self.eval("location.href").as_str().unwrap().to_owned()
    }

    /// Presses Back, which must lead to this address.
    pub(crate) fn back(&mut self, url: &str) {
        // The page may be gone before it answers.
        _ = self.try_eval("history.back()");
        self.until_loaded(url);
    }

    pub(crate) fn reload(&mut self) {
        self.eval("window.isOld = true");
        self.call("Page.reload", json!({}));
        self.until("!window.isOld && document.readyState === 'complete'");
    }

    pub(crate) fn resize(&mut self, width: u32) {
        let window =
            json!({ "width": width, "height": 800, "deviceScaleFactor": 2, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", window);
    }

    fn until_loaded(&mut self, url: &str) {
        self.until(&format!(
            "location.href === {url:?} && document.readyState === 'complete'"
        ));
    }

    #[track_caller]
    pub(crate) fn eval(&mut self, expression: &str) -> Value {
        self.try_eval(expression).expect(expression)
    }

    #[track_caller]
    fn try_eval(&mut self, expression: &str) -> Result<Value, Value> {
        let params =
            json!({ "expression": expression, "returnByValue": true, "awaitPromise": true });
        Ok(self.try_call("Runtime.evaluate", params)?["result"]["value"].take())
    }

    /// Waits for a condition. If the page navigates before it answers, the next one is asked.
    #[track_caller]
    pub(crate) fn until(&mut self, condition: &str) {
        eventually(condition, || self.try_eval(condition) == Ok(json!(true)));
    }

    /// Clicks a link, and waits until its page is loaded.
    #[track_caller]
    pub(crate) fn follow(&mut self, selector: &str) {
        let link = format!("document.querySelector({selector:?})");
        let url = self.eval(&format!("{link}.href"));
        // The page may be gone before it confirms the click.
        _ = self.try_eval(&format!("{link}.click()"));
        self.until_loaded(url.as_str().unwrap());
    }

    /// Returns the text of an element, once the page has been drawn again.
    #[track_caller]
    pub(crate) fn text(&mut self, selector: &str) -> String {
        let text = self.eval(&format!("new Promise(requestAnimationFrame).then(() => document.querySelector({selector:?}).textContent)"));
        text.as_str().unwrap().to_owned()
    }

    pub(crate) fn press(&mut self, key: &str) {
        let (code, text) = match key {
            "Tab" => (9, ""),
            "Enter" => (13, "\r"),
            _ => (0, ""),
        };
        for kind in ["keyDown", "keyUp"] {
            self.call(
                "Input.dispatchKeyEvent",
                json!({ "type": kind, "key": key, "windowsVirtualKeyCode": code, "text": text }),
            );
        }
    }

    /// Moves the focus to an element by the Tab key alone.
    #[track_caller]
    pub(crate) fn tab_to(&mut self, id: &str) {
        let is_reached = (0..500).any(|_| {
            self.press("Tab");
            self.eval("document.activeElement.id") == id
        });
        assert!(is_reached, "{id}");
    }

    /// Sends a mouse event at this point of the window. The wheel turns away from the user.
    pub(crate) fn mouse(&mut self, kind: &str, x: u32, y: u32) {
        self.call("Input.dispatchMouseEvent", json!({ "type": kind, "x": x, "y": y, "button": "left", "clickCount": 1, "deltaX": 0, "deltaY": -100 }));
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // It exits when its pipe is closed, which `wait` does first.
        let _ = self.child.wait();
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_wait_outlasts_a_navigation() {
    let (store, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    for page in ["first", "second"] {
        std::fs::write(store.path().join(format!("{page}.html")), page).unwrap();
    }
    browser.open(&store.path().join("first.html"), "");
    // The first page never answers, so it always leaves during the question.
    browser.until("location.href.endsWith('second.html') || new Promise(keep => { window.kept = keep; location = 'second.html' })");
}
