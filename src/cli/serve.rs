//! `whitewater serve`: the store in a browser.

use std::net::{IpAddr, TcpListener};

use basics::{Error, Result};
use clap::Args;

use crate::exit::Exit;
use crate::options::StoreArgs;
use crate::plan::secrets::random_password;
use crate::report::progress::say;

/// `serve`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ServeArgs {
    /// The address to listen on; other machines and users need the token that is printed
    #[arg(short = 'b', long, value_name = "IP", default_value = "127.0.0.1")]
    pub host: IpAddr,
    /// The port to listen on; 0 picks a free port
    #[arg(short, long, value_name = "PORT", default_value_t = 8080)]
    pub port: u16,
    /// Where the runs are.
    #[command(flatten)]
    pub store: StoreArgs,
}

/// Serves the store until the process is terminated.
pub(crate) fn serve(args: &ServeArgs) -> Result<Exit> {
    let store = &args.store.store;
    if !store.is_dir() {
        let error = Error::usage(format!("there is no directory {}", store.display()));
        return Err(error.with_hint("make a run first, or --store DIR"));
    }
    let Err(error) = TcpListener::bind((args.host, args.port)).and_then(|listener| {
        let (token, address) = (random_password(), listener.local_addr()?);
        let (plain, shared) = (format!("http://{address}/"), format!("http://{address}/?token={token}"));
        let store_name = store.display();
        // Only Linux tells whose process has connected.
        match args.host.is_loopback() && cfg!(target_os = "linux") {
            true => say(format_args!(
                "serving {store_name} at {plain} (Ctrl-C ends it)\nfor another user, or through a proxy: {shared}"
            )),
            false => say(format_args!("serving {store_name} at {shared} (Ctrl-C ends it)")),
        }
        crate::serve::serve(store, listener, &token)
    });
    let (host, port) = (args.host, args.port);
    let error =
        Error::failed(format!("failed to serve on port {port} of {host}")).with_source(error);
    Err(error.with_hint("--port, --host"))
}
