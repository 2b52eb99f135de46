//! `whitewater serve`: the store in a browser.

use std::net::{IpAddr, TcpListener};

use basics::{Error, Result};
use clap::Args;

use crate::exit::Exit;
use crate::options::StoreArgs;
use crate::report::progress::say;

/// `serve`.
#[derive(Debug, Clone, Args)]
pub struct ServeArgs {
    /// The address to listen on; a non-loopback address exposes the store to the network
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
pub fn serve(args: &ServeArgs) -> Result<Exit> {
    let store = &args.store.store;
    if !store.is_dir() {
        let error = Error::usage(format!("there is no directory {}", store.display()));
        return Err(error.with_hint("make a run first, or --store DIR"));
    }
    let Err(error) = TcpListener::bind((args.host, args.port)).and_then(|listener| {
        say(format_args!(
            "serving {} at http://{}/ (Ctrl-C ends it)",
            store.display(),
            listener.local_addr()?
        ));
        crate::serve::serve(store, listener)
    });
    let (host, port) = (args.host, args.port);
    let error =
        Error::failed(format!("failed to serve on port {port} of {host}")).with_source(error);
    Err(error.with_hint("--port, --host"))
}
