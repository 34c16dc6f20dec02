# /etc/xce/apiserver.yaml ("xce_apiserver --help"). Beyond loopback it needs https and auth.
listen: 127.0.0.1:9980
controller_metrics: 127.0.0.1:9991    # relayed at /metrics/controller
backend:
  peers: ["ctl1:9990", "ctl2:9990", "ctl3:9990"]
  name: api1
  tls_ca: /etc/xce/pki/ca.crt
  tls_cert: /etc/xce/pki/apiserver-api1.crt
  tls_key: /etc/xce/pki/apiserver-api1.key
