using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Tests.Config;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Move.Hosts;

public sealed class FormerConsulTests
{
    private const string Https = " ports { https = 8501 }", Certificate = "cert_file = \"c\" key_file = \"k\"";
    private const string Enrolled = "ca_file = \"ca\" auto_encrypt { tls = true }";

    [Theory]
    [InlineData("1.7.3", Certificate + Https, true)]
    [InlineData("1.10.11", Enrolled + Https, true)]
    [InlineData("1.12.9", Certificate, false)]
    [InlineData("1.13.0", Certificate, true)]
    [InlineData("1.13.1", Enrolled, true)]
    [InlineData("1.13.2", Enrolled + Https, false)]
    [InlineData("1.14.0", Enrolled + Https, false)]
    [InlineData("1.7.3", Certificate + " ports { https = 8501, grpc_tls = -1 }", false)]
    public void The_port_of_gRPC_keeps_the_protocol_that_Consul_gave_it(string version, string settings, bool hasTls)
    {
        using var data = new TemporaryDirectory();
        string common = $$"""data_dir = "{{data.Path.Replace('\\', '/')}}" ports { grpc = 8502 } addresses { grpc = "10.1.2.3" } """;
        FormerConsul.Store(ConfigHarness.Good(common).Keys.Root, Version.Parse(version));

        AddressSettings addresses = ConfigLoader.Load(new() { Fragments = [common, settings] }, ConfigHarness.Host).Config!.Addresses;

        Assert.Equal("10.1.2.3:8502", Assert.Single(hasTls ? addresses.GrpcTls : addresses.Grpc).ToString());
        Assert.Empty(hasTls ? addresses.Grpc : addresses.GrpcTls);
    }

    [Theory]
    [InlineData(Certificate)]
    [InlineData(Certificate + Https)]
    public void The_flags_that_Consul_validates_get_no_key_that_it_lacks(string settings)
    {
        using var data = new TemporaryDirectory();
        var flags = ConfigValue.NewObject();
        flags.SetPath("ports.grpc", ConfigValue.Of(8502L));
        flags.SetPath("data_dir", ConfigValue.Of(data.Path));
        FormerConsul.Store(flags, new Version(1, 7, 3));
        string before = flags.JsonText();

        ConfigLoader.Load(new() { Flags = flags, Fragments = [settings] }, ConfigHarness.Host);

        Assert.Equal(before, flags.JsonText());
    }
}
