@0xf1c7a92be5d04836;
# Messages of a release that brings something new, for since_test.cc.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("xce::wire::testing");
using Client = import "../../schema/client.capnp";

enum Colour { red @0; green @1 $Client.since("0.4"); }

struct Part {
  old @0 :UInt32;
  new @1 :Text $Client.since("1.2");
  colour @2 :Colour;
}

struct Whole {
  old @0 :Text;
  new @1 :Bool $Client.since("0.3");
  part @2 :Part;
  parts @3 :List(Part);
  union {
    nothing @4 :Void;
    something @5 :Void $Client.since("0.5");
    number @6 :UInt32;
  }
}
