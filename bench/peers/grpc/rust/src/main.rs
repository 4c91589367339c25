//! gRPC's side of clients-rust: `program SOCKET`. To prost, a `String` has the bytes of both messages of hello.proto.

use tonic::{Request, client::Grpc, codegen::http::uri::PathAndQuery, transport::Endpoint};
use tonic_prost::ProstCodec;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let socket = std::env::args().nth(1).ok_or("expected a socket")?;
    let mut hello = Grpc::new(Endpoint::try_from(format!("unix://{socket}"))?.connect().await?);
    for line in std::io::stdin().lines() {
        let calls: u32 = line?.parse()?;
        for _ in 0..calls {
            hello.ready().await?;
            let request = Request::new(String::from("World"));
            let path = PathAndQuery::from_static("/Hello/Greet");
            let answer = hello.unary(request, path, ProstCodec::<String, String>::default()).await?;
            assert_eq!(answer.get_ref(), "Hello, World!");
        }
        println!("{calls}");
    }
    Ok(())
}
