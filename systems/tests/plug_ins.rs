//! A workload and a client from outside, as a user's program adds them.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;

use checkers::analyses::Consistency;
use checkers::models::ModelKind;
use histories::Value;
use serde::{Deserialize, Serialize};
use systems::built_in;
use systems::definition::Definition;
use workloads::clients::protocol::{Invalid, Protocol, Setting};
use workloads::kinds::{self, Data, Draws, Reads, WorkloadKind};
use workloads::{Client, Completion, Context, Invocation, KeyRing, Outcome, Workload, clients};

const STACK: WorkloadKind = WorkloadKind::new(
    "stack",
    Draws::ByWeight {
        weights: &[("push", 1), ("pop", 1)],
        argument: |f, draw| match f {
            "push" => draw.unique().into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    Reads::Draining("pop"),
    Some(ModelKind::Stack),
    &[],
);

/// The table `[client.parrot]`. This client answers every operation with one word.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Parrot {
    word: String,
    password: Option<String>,
}

impl Protocol for Parrot {
    fn name() -> &'static str {
        "parrot"
    }

    fn performs(&self, workload: &WorkloadKind, _f: &str) -> bool {
        workload.name == "stack"
    }

    fn promise(&self) -> Option<Consistency> {
        None
    }

    fn validate(&self) -> Result<(), Invalid> {
        match self.word.is_empty() {
            true => Err(Invalid::new("word", "it is empty")),
            false => Ok(()),
        }
    }

    fn client(&self, _number: u32, _setting: &Setting) -> Box<dyn Client> {
        Box::new(self.clone())
    }
}

impl Client for Parrot {
    fn open(&mut self, _process: u64) {}

    fn invoke<'a>(
        &'a mut self,
        _invocation: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>> {
        Box::pin(async {
            Completion {
                outcome: Outcome::Ok(self.word.as_str().into()),
                node: None,
                path: Vec::new(),
                error: None,
            }
        })
    }
}

const DEFINITION: &str = r#"name = "mine"
program = { candidates = ["mine"] }
ports = { client = 80 }
node = {}
[client.parrot]
word = "hello"
"#;

#[tokio::test]
async fn a_definition_runs_a_registered_workload_on_a_registered_client() {
    let refusal = |text: &str| Definition::parse(text).expect_err(text);
    assert!(
        refusal(DEFINITION)
            .message
            .contains("unknown variant `parrot`")
    );
    kinds::register(STACK).expect("a new name");
    clients::register::<Parrot>().expect("a new name");
    assert!(kinds::register(STACK).is_err() && clients::register::<Parrot>().is_err());

    let definition = Definition::parse(DEFINITION).expect("valid");
    assert_eq!(definition.workloads, ["stack"]);
    let stored = toml::to_string(&definition).expect("plain data");
    assert_eq!(Definition::parse(&stored).as_ref(), Ok(&definition));
    assert_eq!(refusal(&DEFINITION.replace("hello", "")).line, Some(6));
    for (right, wrong) in [("parrot", "parot"), ("word", "ward")] {
        let hint = refusal(&DEFINITION.replace(right, wrong)).hint;
        assert_eq!(hint, Some(format!("did you mean `{right}`?")));
    }

    let typed = BTreeMap::from([("word".to_owned(), "bye".to_owned())]);
    let options = definition.client_with(&typed).expect("a known option");
    let setting = Setting::new(1, Arc::new([]), "stack", 1_000, "".into());
    let mut client = options.clients(setting).expect("it runs stacks").client(0);
    let keys = Arc::new(KeyRing::new(1, 10));
    let context = Context {
        client: 0,
        clients: 1,
        keys,
    };
    let workload = kinds::named("stack").expect("it is registered");
    let drawn = workload
        .generator(1, &context, &workload.defaults())
        .next(&context);
    assert!(["push", "pop"].contains(&&*drawn.f), "{drawn:?}");
    assert_eq!(
        client.invoke(&drawn).await.outcome,
        Outcome::Ok("bye".into())
    );
}

#[test]
fn built_in_systems_offer_a_registered_workload_that_their_client_can_run() {
    let offers = |system| {
        let definition = built_in::named(system).expect("it is built in");
        definition.workloads.iter().any(|it| it == "puts")
    };
    assert!(!offers("raft-kv"));
    let draws = Draws::ByWeight {
        weights: &[("put", 1), ("get", 9)],
        argument: |f, draw| match f {
            "put" => draw.unique().to_string().into(),
            _ => Value::Nil,
        },
        has_keys: true,
    };
    let mut puts = WorkloadKind::new("puts", draws, Reads::Pure("get"), Some(ModelKind::Kv), &[]);
    puts.data = Some(Data::Kv);
    kinds::register(puts).expect("a new name");
    // MariaDB's client stores no strings, and the definition of Redis lists its workloads.
    let systems = ["raft-kv", "etcd", "mariadb", "redis"];
    assert_eq!(systems.map(offers), [true, true, false, false]);
}

#[test]
fn a_registered_client_keeps_a_name_that_a_later_release_built_in() {
    #[derive(Debug, Serialize, Deserialize)]
    struct Named<const AT: usize> {
        working_dir: String,
    }
    impl<const AT: usize> Protocol for Named<AT> {
        fn name() -> &'static str {
            ["command", "none"][AT]
        }

        fn performs(&self, workload: &WorkloadKind, _f: &str) -> bool {
            workload.name == "register"
        }

        fn promise(&self) -> Option<Consistency> {
            None
        }

        fn client(&self, _number: u32, _setting: &Setting) -> Box<dyn Client> {
            unreachable!("nothing runs")
        }
    }
    assert!(clients::register::<Named<1>>().is_err());
    clients::register::<Named<0>>().expect("it was free");
    let text = DEFINITION.replace("parrot]\nword", "command]\nworking_dir");
    let definition = Definition::parse(&text).expect("valid");
    assert_eq!(
        definition
            .client
            .of::<Named<0>>()
            .expect("ours")
            .working_dir,
        "hello"
    );
    let stored = toml::to_string(&definition).expect("plain data");
    assert_eq!(Definition::parse(&stored), Ok(definition));
    // The built-in client would fill it in.
    assert!(Definition::parse(&text.replace("hello", "{here}")).is_err());
}
