// As server.c. Neither defect needs unsafe code.
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicI64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

struct Store {
    defect: String,
    count: AtomicI64,
    value: Mutex<String>,
}

impl Store {
    #[inline(never)]
    fn add(&self, amount: i64) -> i64 {
        if self.defect != "lost-update" {
            return self.count.fetch_add(amount, SeqCst) + amount;
        }
        let sum = self.count.load(SeqCst) + amount;
        self.count.store(sum, SeqCst);
        sum
    }

    #[inline(never)]
    fn swap(&self, expected: &str, next: &str) -> bool {
        if *self.value.lock().unwrap() != expected {
            return false;
        }
        let mut value = self.value.lock().unwrap();
        if self.defect != "check-then-act" && *value != expected {
            return false;
        }
        *value = next.to_string();
        true
    }
}

fn serve(store: &Store, mut connection: &TcpStream) -> std::io::Result<()> {
    for line in BufReader::new(connection).lines() {
        let line = line?;
        let reply = match line.split(' ').collect::<Vec<_>>()[..] {
            ["add", amount, _] => store.add(amount.parse().unwrap()).to_string(),
            ["count", ..] => store.count.load(SeqCst).to_string(),
            ["swap", expected, next] => (store.swap(expected, next) as u8).to_string(),
            _ => store.value.lock().unwrap().clone(),
        };
        connection.write_all((reply + "\n").as_bytes())?;
    }
    Ok(())
}

fn main() -> std::io::Result<()> {
    let arguments: Vec<String> = std::env::args().collect();
    let store = Arc::new(Store {
        defect: arguments[2].clone(),
        count: AtomicI64::new(0),
        value: Mutex::new("-".to_string()),
    });
    for connection in TcpListener::bind(format!("0.0.0.0:{}", arguments[1]))?.incoming() {
        let (store, connection) = (store.clone(), connection?);
        std::thread::spawn(move || serve(&store, &connection));
    }
    Ok(())
}
