"""The provider `ec2` with a launch template that is newer than the SDK."""

import unittest
import urllib.parse

import mock_http
from calls import ProviderTest, copy_of

TEMPLATE = """<launchTemplateVersionSet><item><launchTemplateData><networkInterfaceSet>
  <item><deviceIndex>0</deviceIndex></item><item>{}</item>
</networkInterfaceSet></launchTemplateData></item></launchTemplateVersionSet>"""


class InterfacesTest(ProviderTest):
    def setUp(self):
        super().setUp()
        self.program = copy_of("ec2")
        self.env = {"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}
        url = mock_http.serve(self.respond)
        self.settings = {"region": "eu-west-1", "endpoint_url": url, "metadata_url": url}
        self.settings |= {"launch_template": "fast", "subnets": "subnet-a"}
        self.interface, self.launches = "", []

    def respond(self, _request, body):
        form = dict(urllib.parse.parse_qsl(body))
        reply = TEMPLATE.format(self.interface)
        if form["Action"] == "RunInstances":
            self.launches.append(form)
            reply = "<instancesSet><item><instanceId>i-1</instanceId></item></instancesSet>"
        return 200, f'<Response xmlns="http://ec2.amazonaws.com/doc/2016-11-15/">{reply}</Response>'

    def test_keeps_every_field_but_the_subnet(self):
        self.interface = """<subnetId>subnet-b</subnetId>
          <groupSet><groupId>sg-1</groupId></groupSet>
          <enaSrdSpecification><enaSrdEnabled>true</enaSrdEnabled></enaSrdSpecification>"""
        self.expect("start", [self.instance("n1")], "running")
        self.assertEqual(
            {name: value for name, value in self.launches[0].items() if "Interface" in name},
            {
                "NetworkInterface.1.DeviceIndex": "0",
                "NetworkInterface.1.SubnetId": "subnet-a",
                "NetworkInterface.2.SubnetId": "subnet-a",
                "NetworkInterface.2.SecurityGroupId.1": "sg-1",
                "NetworkInterface.2.EnaSrdSpecification.EnaSrdEnabled": "true",
            },
        )

    def test_refuses_a_list_whose_parameter_is_unknown(self):
        self.interface = "<futureSet><item>1</item></futureSet>"
        self.expect_refusal("NetworkInterface.2.FutureSet")
        self.assertEqual(self.launches, [])


if __name__ == "__main__":
    unittest.main()
