using System.Net;
using Praetor.Api.Dns.Answers;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Dns;

namespace Praetor.Tests.ReadModel;

/// <summary>A service by DNS. TCP must bring all records of the model, and a datagram three of them.</summary>
internal sealed class DnsQuestion(ModelToken token, string name, Func<ServiceRecord, bool> isWanted) : ModelQuestion(token)
{
    public override string ToString() => name;

    public override Task<string?> AskAsync(Moment moment, Random random)
    {
        string type = random.Any("A", "A", "SRV", "SRV", "AAAA", "ANY");
        DnsTransport transport = random.Any(DnsTransport.Tcp, DnsTransport.Tcp, DnsTransport.Udp);
        DnsMessage reply = moment.Agent.Resolve(moment, new DnsQuery(name, type), transport);
        ServiceInstance[] usable = Array.FindAll(
            moment.Model.Instances(isWanted), each => Token.Sees(each) && (moment.Agent.OnlyPassing ? each.AllPassing : each.NotCritical));
        int limit = transport == DnsTransport.Udp ? 3 : int.MaxValue;
        string? fault = reply.Code != (usable.Length == 0 ? "NXDOMAIN" : "NOERROR") ? $"{reply.Code} for {usable.Length} instances"
            : type == "SRV" ? CompareSrvs(reply, usable, limit)
            : CompareAddresses(reply, usable, type, limit);
        return Task.FromResult(fault is null ? null : $"{fault} ({type} by {transport})");
    }

    private static string? CompareSrvs(DnsMessage reply, ServiceInstance[] usable, int limit)
    {
        ILookup<string, string> glue = reply.Additional.Where(each => each.Type != "TXT").ToLookup(each => each.Owner, each => each.Data);
        string[] records = [.. reply.AnswerData.Select(data => $"{data} {string.Join(',', glue[data.Split(' ')[^1]].Distinct())}")];
        HashSet<string> texts = [.. usable.Select(each => $"{NameOf(each.Node)} \"rack={each.Node.Meta?["rack"]}\"")];
        return reply.Additional.Find(each => each.Type == "TXT" && !texts.Contains($"{each.Owner} {each.Data}")) is { } text
            ? $"wrong content: {text}"
            : Compare(records, usable.ToLookup(each => $"{each.Node.Name} {each.Service.Address} {each.Service.Port}", SrvOf), limit);
    }

    private static string? CompareAddresses(DnsMessage reply, ServiceInstance[] usable, string type, int limit)
    {
        string[] records = [.. reply.AnswerData];
        ServiceInstance[] suited = Array.FindAll(usable, each => type == "ANY" ? TypeOf(each) != "CNAME" : TypeOf(each) == type);
        if (suited.Length == 0)
            return Compare(records, usable.Where(each => TypeOf(each) == "CNAME").ToLookup(TypeOf, each => $"{AddressOf(each)}."), limit);
        HashSet<string> weighty = [.. suited.Where(each => WeightOf(each) > 0).Select(AddressOf)];
        return Compare(records, suited.ToLookup(AddressOf, AddressOf), limit)
            ?? (records.Take(weighty.Count).All(weighty.Contains) ? null : "an address without weight comes before another");
    }

    /// <summary>Instances with the same key are duplicates. The reply has the record of any one of them.</summary>
    private static string? Compare(string[] records, ILookup<string, string> expected, int limit)
    {
        ILookup<string, string> allowed = expected.SelectMany(duplicates => duplicates.Distinct()).ToLookup(record => record);
        ILookup<string, string> given = records.ToLookup(record => record);
        if (given.FirstOrDefault(same => same.Count() > allowed[same.Key].Count()) is { } surplus)
            return $"wrong content: {surplus.Key} is not in the model, or not so often";
        if (expected.Count <= limit && expected.FirstOrDefault(duplicates => !duplicates.Any(given.Contains)) is { } missing)
            return $"wrong content: {missing.First()} is missing";
        return records.Length == Math.Min(limit, expected.Count) ? null : $"wrong content: {records.Length} records of {expected.Count}";
    }

    private static string AddressOf(ServiceInstance each) => each.Service.Address.Length > 0 ? each.Service.Address : each.Node.Address;

    private static string TypeOf(ServiceInstance each) =>
        AddressOf(each).Contains(':') ? "AAAA" : char.IsAsciiDigit(AddressOf(each)[0]) ? "A" : "CNAME";

    private static string NameOf(NodeRecord node) => $"{node.Name}.node.dc1.consul.";

    /// <summary>The record, followed by the address of its target.</summary>
    private static string SrvOf(ServiceInstance each)
    {
        string address = AddressOf(each);
        string target = TypeOf(each) == "CNAME" ? $"{address}. "
            : each.Service.Address.Length == 0 ? $"{NameOf(each.Node)} {address}"
            : $"{Convert.ToHexStringLower(IPAddress.Parse(address).GetAddressBytes())}.addr.dc1.consul. {address}";
        return $"1 {WeightOf(each)} {each.Service.Port} {target}";
    }

    private static int WeightOf(ServiceInstance each) => each.Checks.Any(check => check.Status is not ("passing" or "warning")) ? 1
        : each.AllPassing ? each.Service.Weights.Passing
        : each.Service.Weights.Warning;
}
