namespace Praetor.Tests.Cli.Acl;

/// <summary>Commands of access control against an agent that answers as in section 5 of the reference (acl 5, 11).</summary>
public abstract class AclCommandTests
{
    protected const string Accessor = "fbd2447f-7479-4329-ad13-b021d74f86ba";
    protected const string Secret = "869c6e91-4de9-4dab-b56e-87548435f9c6";
    protected const string PolicyId = "beb04680-815b-4d7c-9e33-3d707c24672c";
    protected const string RoleId = "3b0a78fe-b9c3-40de-b8ea-7d4d6674b366";

    protected const string Token = $$$"""
        {"AccessorID":"{{{Accessor}}}","SecretID":"{{{Secret}}}","Description":"test","Policies":[{"ID":"{{{PolicyId}}}","Name":"foo"}],"Roles":[{"ID":"{{{RoleId}}}","Name":"admin"}],
         "ServiceIdentities":[{"ServiceName":"web"},{"ServiceName":"db","Datacenters":["dc1","dc2"]}],"NodeIdentities":[{"NodeName":"n1","Datacenter":"dc1"}],
         "TemplatedPolicies":[{"TemplateID":"00000000-0000-0000-0000-000000000003","TemplateName":"builtin/service","TemplateVariables":{"name":"api"}}],
         "Local":false,"AuthMethod":"j","ExpirationTime":"2020-05-22T19:52:31.5Z","CreateTime":"2020-05-22T18:52:31.5Z","Hash":"YWJjZGVmZ2g=","CreateIndex":5,"ModifyIndex":10}
        """;

    protected const string PlainToken = $$"""{"AccessorID":"{{Accessor}}","SecretID":"{{Secret}}","Description":"test","Local":true,"CreateTime":"2020-05-22T18:52:31Z","Hash":"YWJj","CreateIndex":5,"ModifyIndex":10}""";

    protected const string PrettyPlainToken =
        $"AccessorID:       {Accessor}\nSecretID:         {Secret}\nDescription:      test\nLocal:            true\nCreate Time:      2020-05-22 18:52:31 +0000 UTC\n";

    private protected static async Task<(int Code, TestConsole Console, FakeAgent Agent)> RunAsync((string Request, string Answer)[] answers, params string[] words)
    {
        await using var agent = new FakeAgent();
        foreach ((string request, string answer) in answers)
            agent.Answer(request, answer);
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address));
        return (await console.RunAsync(words), console, agent);
    }

    private protected static Task<(int Code, TestConsole Console, FakeAgent Agent)> RunAsync(string request, string answer, params string[] words) => RunAsync([(request, answer)], words);
}
