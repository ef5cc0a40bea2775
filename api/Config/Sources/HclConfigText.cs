using Praetor.Api.Config.Schema;
using Praetor.Core.Hcl;

namespace Praetor.Api.Config.Sources;

/// <summary>Reads a configuration source written in HCL (config 2.3). Pure.</summary>
internal static class HclConfigText
{
    /// <summary>Parses a whole document.</summary>
    /// <returns>Null with the value, or the error.</returns>
    public static HclException? Parse(string text, out ConfigValue value)
    {
        value = ConfigValue.NewObject();
        try
        {
            value = Of(HclParser.Parse(text));
            return null;
        }
        catch (HclException e)
        {
            return e;
        }
    }

    private static ConfigValue Of(HclObject node) => ConfigValue.OfMembers(
        node.Items.GroupBy(static item => item.Keys[0].Value, ValueOf)
            .Select(static values => KeyValuePair.Create(values.Key, Combine([.. values]))));

    /// <summary>
    /// An object within an object is a list of one: a block may be repeated, and then it is a list of more.
    /// </summary>
    private static ConfigValue ValueOf(HclItem item)
    {
        ConfigValue value = item.Value is HclObject block ? ConfigValue.OfBlocks([Of(block)]) : Of(item.Value);
        for (int i = item.Keys.Count - 1; i > 0; i--)
        {
            ConfigValue labelled = ConfigValue.NewObject();
            labelled.Set(item.Keys[i].Value, value);
            value = ConfigValue.OfBlocks([labelled]);
        }

        return value;
    }

    /// <summary>Lists and blocks under one key add up. Of scalars alone, the last one counts.</summary>
    private static ConfigValue Combine(List<ConfigValue> values) =>
        values.Count == 1 || values.TrueForAll(static value => value.Kind != ConfigKind.List) ? values[^1]
        : values.TrueForAll(static value => value.IsBlocks) ? ConfigValue.OfBlocks(values.SelectMany(static blocks => blocks.Items))
        : ConfigValue.OfList(values.SelectMany(static value => value.Kind == ConfigKind.List ? value.Items : [value]));

    private static ConfigValue Of(HclNode node) => node switch
    {
        HclString text => ConfigValue.Of(text.Value),
        HclBool truth => ConfigValue.Of(truth.Value),
        HclNumber { IsInteger: true } number => ConfigValue.Of((long)number.Value),
        HclNumber number => ConfigValue.Of(number.Value),
        HclList list => ConfigValue.OfList(list.Items.Select(static item => Of(item))),
        HclObject inner => Of(inner),
        _ => throw new InvalidOperationException($"{node.GetType().Name} is no value"),
    };
}
