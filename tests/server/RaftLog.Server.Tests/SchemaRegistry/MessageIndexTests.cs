using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>A Protobuf message index means the same message before and after registration.</summary>
public partial class MessageIndexTests : BrokerTest
{
    private const string Map = "map<bool, bool> m = 1;";
    private const string Entry =
        "repeated MEntry m = 1; message MEntry { option map_entry = true; bool key = 1; bool value = 2; }";

    [Fact]
    public async Task Every_returned_form_of_a_generated_file_keeps_its_indexes()
    {
        await Api.SendAsync("PUT /config", new { compatibility = "NONE" });
        var random = new Random(RandomRuns.Seed.GetHashCode());
        for (var run = 0; run < RandomRuns.Scale(60); run++)
        {
            // Files with few names differ mainly in their order, so they compete for the same ids.
            var file = new GeneratedFile(random);
            var descriptor = Parse("PROTOBUF", file.Text).Print(SchemaForm.Serialized);
            Assert.Equal(file.Outline, OutlineOf(descriptor));
            foreach (
                var (schema, query) in from each in (string[])[file.Text, descriptor]
                from flag in (bool[])[false, true]
                select (each, $"?normalize={flag}")
            )
            {
                var id = await IdOfAsync("/versions" + query, schema);
                var text = (await Api.SendAsync($"GET /schemas/ids/{id}")).GetProperty("schema").ToString();
                var serialized = (await Api.SendAsync($"GET /schemas/ids/{id}?format=serialized"))
                    .GetProperty("schema")
                    .ToString();

                Assert.Equal(file.Outline, OutlineOf(serialized));
                Assert.Equal(file.Outline, OutlineOf(Parse("PROTOBUF", text).Print(SchemaForm.Serialized)));
                Assert.Equal(id, await IdOfAsync(query, schema));

                // Java counts the messages that the text declares. It does not support groups.
                if (schema == file.Text && !schema.Contains("group", StringComparison.Ordinal))
                    Assert.Equal(IndexesIn(schema), IndexesIn(text));
            }
        }
    }

    [Fact]
    public async Task Two_layouts_never_share_an_id()
    {
        string[] bodies =
        [
            $"{Map} message B {{}}",
            $"message B {{}} {Map}",
            $"{Entry} message B {{}}",
            $"message B {{}} {Entry}",
        ];
        List<string> ids = [];
        foreach (var body in bodies)
            ids.Add(await IdOfAsync("/versions?normalize=true", FileOf(body)));

        Assert.Equal(["1", "2", "3", "2"], ids);
    }

    [Fact]
    public async Task A_descriptor_gets_the_id_of_its_text_and_is_returned_as_a_descriptor()
    {
        var text = FileOf($"{Map} message B {{}}");
        var descriptor = Parse("PROTOBUF", text).Print(SchemaForm.Serialized);

        Assert.Equal(await IdOfAsync("/versions", text), await IdOfAsync("/versions", descriptor));
        var registered = await Api.SendAsync(
            "POST /subjects/s/versions",
            new { schemaType = "PROTOBUF", schema = descriptor }
        );
        Assert.Equal(descriptor, registered.GetProperty("schema").ToString());
    }

    private static string FileOf(string body) => $"syntax=\"proto3\"; message A {{ {body} }}";

    private static string OutlineOf(string descriptor) =>
        OutlineOf(FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(descriptor)).MessageType);

    private static string OutlineOf(IEnumerable<DescriptorProto> messages) =>
        string.Concat(messages.Select(static each => $"{each.Name}({OutlineOf(each.NestedType)})"));

    /// <summary>
    /// Lists the indexes of the messages that can be records, by counting the keyword <c>message</c>.
    /// </summary>
    private static List<string> IndexesIn(string text)
    {
        var (found, counts, isMessage) = (new List<string>(), new List<int> { 0 }, new Stack<bool>());
        foreach (Match match in Brace().Matches(text))
        {
            if (match.Value == "}")
            {
                if (isMessage.Pop())
                    counts.RemoveAt(counts.Count - 1);
                continue;
            }

            isMessage.Push(match.Groups[1].Success);
            if (!isMessage.Peek())
                continue;
            counts[^1]++;
            if (!match.Groups[1].Value.EndsWith("Entry", StringComparison.Ordinal))
                found.Add($"{match.Groups[1].Value} {string.Join('.', counts)}");
            counts.Add(0);
        }

        return found;
    }

    [GeneratedRegex(@"(?:message (\w+) )?\{|\}")]
    private static partial Regex Brace();

    private async Task<string> IdOfAsync(string suffix, string schema)
    {
        var response = await Api.SendAsync($"POST /subjects/s{suffix}", new { schemaType = "PROTOBUF", schema });
        Assert.True(response.TryGetProperty("id", out var id), $"{response} for {schema}");
        return id.ToString();
    }

    /// <summary>A file whose messages, maps and groups are in a random order.</summary>
    private sealed class GeneratedFile
    {
        private readonly Random _random;
        private readonly bool _hasGroups;
        private int _extensions = 100;

        internal GeneratedFile(Random random)
        {
            (_random, _hasGroups) = (random, random.Next(2) == 0);
            var (text, outline) = Body(depth: 0);
            (Text, Outline) = ($"syntax=\"proto2\"; message X {{ extensions 100 to max; }} {text}", $"X(){outline}");
        }

        internal string Text { get; }

        /// <summary>The nested names, in the order of protoc's descriptor.</summary>
        internal string Outline { get; }

        private (string Text, string Outline) Body(int depth)
        {
            int[] numbers = [1, 2, 3, 4];
            _random.Shuffle(numbers);
            var members = numbers
                .Take(depth < 3 ? _random.Next(depth == 0 ? 1 : 0, 5) : 0)
                .Select(number => Member(number, depth))
                .ToList();
            return (
                string.Join(' ', members.Select(static each => each.Text)),
                string.Concat(members.Select(static each => each.Outline))
            );
        }

        private (string Text, string Outline) Member(int n, int depth)
        {
            var kind = _random.Next(_hasGroups ? 7 : 4);
            if (depth > 0 && kind is 1 or 2)
            {
                var text =
                    kind == 1
                        ? $"map<bool, bool> f{n} = {n};"
                        : $"repeated F{n}Entry f{n} = {n}; message F{n}Entry {{ option map_entry = true; optional bool key = 1; optional bool value = 2; }}";
                return (text, $"F{n}Entry()");
            }

            var (body, outline) = Body(depth + 1);
            var header = (kind, depth) switch
            {
                (4, > 0) => $"optional group M{n} = {n} {{ {body} }}",
                (5, > 0) => $"oneof o{n} {{ bool b{n} = {10 - n}; group M{n} = {n} {{ {body} }} }}",
                (6, _) =>
                    $"extend X {{ optional group M{n} = {(_extensions += 10) + (_random.Next(2) * 10_000)} {{ {body} }} }}",
                _ => $"message M{n} {{ {body} }}",
            };
            return (header, $"M{n}({outline})");
        }
    }
}
