using System.Xml;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>An element of a small XML answer, without namespaces and attributes.</summary>
internal sealed class XmlTree(string name)
{
    private const int MaxDepth = 64;

    private readonly List<XmlTree> _children = [];
    private string _text = "";

    /// <summary>Reads an answer; the root element.</summary>
    /// <exception cref="XmlException">It is none.</exception>
    public static XmlTree Parse(string xml)
    {
        using var reader = new XmlTextReader(new StringReader(xml)) { DtdProcessing = DtdProcessing.Prohibit, XmlResolver = null };
        var above = new Stack<XmlTree>([new XmlTree("")]);
        while (reader.Read())
        {
            if (reader.NodeType == XmlNodeType.Element)
            {
                var element = new XmlTree(reader.LocalName);
                above.Peek()._children.Add(element);
                if (!reader.IsEmptyElement)
                    above.Push(element);
                if (above.Count > MaxDepth)
                    throw new XmlException("too deep");
            }
            else if (reader.NodeType == XmlNodeType.EndElement)
            {
                above.Pop();
            }
            else if (reader.NodeType is XmlNodeType.Text or XmlNodeType.CDATA)
            {
                above.Peek()._text += reader.Value;
            }
        }

        return above.Peek()._children[0];
    }

    /// <summary>The text of a child; null without one.</summary>
    public string? Text(string child) => _children.Find(each => each.Is(child))?._text;

    /// <summary>All elements at the end of a path of names.</summary>
    public IEnumerable<XmlTree> All(params ReadOnlySpan<string> path)
    {
        IEnumerable<XmlTree> found = [this];
        foreach (var step in path)
            found = found.SelectMany(element => element._children.Where(child => child.Is(step)));
        return found;
    }

    private bool Is(string other) => name == other;
}
