using System.Text;
using Praetor.Api.Move.Rehearsal;

namespace Praetor.Tests.Move.Rehearsal;

/// <summary>When two answers are the same for a client (move 3).</summary>
public sealed class AnswerComparisonTests
{
    [Theory]
    [InlineData("/v1/catalog/nodes", "[{'Node':'a'},{'Node':'B'}]", "[{'Node':'B'},{'Node':'a'}]")]
    [InlineData("/v1/catalog/nodes", "[{'Node':'a','Address':'x','ModifyIndex':7}]", "[{'Node':'a','Address':'x','ModifyIndex':0}]")]
    [InlineData("/v1/catalog/services", "{'consul':[],'web':['a','b']}", "{'web':['b','a']}")]
    [InlineData("/v1/health/service/", "[{'Service':{'ID':'consul'}}]", "[]")]
    [InlineData("/v1/health/service/", "[{'Service':{'Tags':null,'Proxy':{'Mode':''}}}]", "[{'Service':{'Tags':[],'Later':1}}]")]
    [InlineData("/v1/health/service/", "[{'TaggedAddresses':null}]", "[{'TaggedAddresses':{'consul-virtual':{'Port':1}}}]")]
    [InlineData("/v1/health/node/", "[{'CheckID':'serfHealth','Output':'alive'}]", "[{'CheckID':'serfHealth','Output':'Imported'}]")]
    [InlineData("/v1/acl/token/", "{'CreateTime':'2026-01-01T00:00:00.123456789Z'}", "{'CreateTime':'2026-01-01T00:00:00.1234567Z'}")]
    [InlineData("/v1/acl/token/", "{'AccessorID':'a','Rules':'old'}", "{'AccessorID':'a','Policies':[{'ID':'1','Name':'legacy-1'}]}")]
    [InlineData("/v1/health/connect/", "[{'Proxy':{'MutualTLSMode':'strict'}}]", "[{'Proxy':{}}]")]
    [InlineData("/v1/health/connect/", "[{'Upstreams':[{'CentrallyConfigured':true}]}]", "[{'Upstreams':[{}]}]")]
    public void What_no_client_relies_on_is_no_difference(string route, string consul, string copy) =>
        Assert.Empty(Between(route, consul, copy));

    [Theory]
    [InlineData("/v1/kv/", "[{'Key':'a','Value':'MQ=='}]", "[{'Key':'a','Value':'Mg=='}]", "[].Value")]
    [InlineData("/v1/kv/", "[{'Key':'a','ModifyIndex':3}]", "[{'Key':'a','ModifyIndex':4}]", "[].ModifyIndex")]
    [InlineData("/v1/kv/", "[{'Flags':18446744073709551615}]", "[{'Flags':18446744073709551614}]", "[].Flags")]
    [InlineData("/v1/kv/", "[{'Key':'a'}]", "[{'Key':'a','Session':'s'}]", "[].Session")]
    [InlineData("/v1/kv/", "['a','b']", "['b','a']", "[]")]
    [InlineData("/v1/kv/", "['a']", "[", "the body")]
    [InlineData("/v1/health/node/", "[{'CheckID':'a','Output':'x'}]", "[{'CheckID':'a'}]", "[].Output")]
    [InlineData("/v1/health/node/", "[{'CheckID':'a'}]", "[]", "[] (length)")]
    [InlineData("/v1/catalog/node/", "null", "{'Node':{'Node':'a'}}", "the body")]
    [InlineData("/v1/config/", "{'MutualTLSMode':'permissive'}", "{}", "MutualTLSMode")]
    public void A_difference_is_named_by_its_path(string route, string consul, string copy, string path) =>
        Assert.Equal([path], Between(route, consul, copy));

    [Theory]
    [InlineData("/v1/catalog/services", "{'Secret':[]}", "{}", "*")]
    [InlineData("/v1/catalog/nodes", "[{'Meta':null}]", "[{'Meta':{'Secret':''}}]", "[].Meta.*")]
    [InlineData("/v1/catalog/node/", "{'Services':{'Secret':{'Port':1}}}", "{'Services':{'Secret':{'Port':2}}}", "Services.*.Port")]
    [InlineData("/v1/config/", "{'Config':{'Secret':{'Inner':1}}}", "{'Config':{'Secret':{'Inner':2}}}", "Config.*")]
    [InlineData("/v1/config/", "{'LaterMap':{'a-secret':1}}", "{}", "LaterMap.*")]
    public void A_path_has_no_key_that_a_user_chose(string route, string consul, string copy, string path) =>
        Assert.Equal([path], Between(route, consul, copy));

    private static SortedSet<string> Between(string route, string consul, string copy) =>
        AnswerComparison.Between(route, Encoding.UTF8.GetBytes(consul.Replace('\'', '"')), Encoding.UTF8.GetBytes(copy.Replace('\'', '"')));
}
