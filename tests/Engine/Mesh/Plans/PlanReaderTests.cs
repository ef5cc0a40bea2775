using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Plans reach proxies as JSON. A property that writer or reader forgets would silently have no effect.</summary>
public sealed class PlanReaderTests
{
    private static readonly JsonSerializerOptions s_data = new() { WriteIndented = true, TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { WithoutComputed } } };

    private int _next;

    [Fact]
    public void Every_property_of_a_plan_survives_writing_and_reading()
    {
        var plan = (ProxyPlan)Filled(typeof(ProxyPlan));
        Assert.Equal(JsonSerializer.Serialize(plan, s_data), JsonSerializer.Serialize(Again(plan), s_data));
    }

    [Fact]
    public void An_entrance_without_hosts_differs_from_one_without_requests()
    {
        ProxyPlan plan = (ProxyPlan)Filled(typeof(ProxyPlan)) with { Listeners = [new PlanListener("a:b", "::1", 1) { Entrances = [new() { Hosts = [] }, new()] }] };
        Assert.True(Again(plan).Listeners is [{ Id: "a:b", Entrances: [{ Hosts: [] }, { Hosts: null }] }]);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("7")]
    [InlineData("""{"ID":"a","Listeners":[{"Entrances":[{"Access":7}]}]}""")]
    [InlineData("""{"ID":"a","Listeners":[{"Entrances":[{"TLS":{"RequiresClient":[]}}]}]}""")]
    public void A_damaged_plan_is_refused_and_not_taken_for_a_lenient_one(string json) => Assert.Throws<GoJsonException>(() => PlanReader.Read(Encoding.UTF8.GetBytes(json)));

    private static ProxyPlan Again(ProxyPlan plan) => PlanReader.Read(CompactJson.BytesOf(json => PlanJson.Write(json, plan)));

    private static void WithoutComputed(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo computed in type.Properties.Where(static property => property.AttributeProvider is PropertyInfo { CanWrite: false }).ToArray())
            type.Properties.Remove(computed);
    }

    /// <summary>A value in which nothing that planners can set has its default.</summary>
    private object Filled(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type.IsEnum)
            return Enum.ToObject(type, 1);
        if (type.IsPrimitive || type == typeof(string))
            return Convert.ChangeType(++_next, type, null);
        if (type.GenericTypeArguments is [Type item])
        {
            var list = Array.CreateInstance(item, 1);
            list.SetValue(Filled(item), 0);
            return list;
        }

        ConstructorInfo constructor = type.GetConstructors().Single();
        object made = constructor.Invoke([.. constructor.GetParameters().Select(parameter => Filled(parameter.ParameterType))]);
        foreach (PropertyInfo property in type.GetProperties().Where(static property => property.SetMethod?.IsPublic == true))
            property.SetValue(made, Filled(property.PropertyType));
        return made;
    }
}
