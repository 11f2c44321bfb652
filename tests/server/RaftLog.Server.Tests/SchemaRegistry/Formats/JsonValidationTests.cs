using System.Buffers;
using System.Text.Json;
using System.Text.RegularExpressions;
using CsCheck;
using RaftLog.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry.Formats;

public class JsonValidationTests
{
    private const string Modern = "'$schema':'https://json-schema.org/draft/2020-12/schema'";

    [Theory]
    [InlineData(@"^\d$", "7", "٣")]
    [InlineData(@"^\w$", "_", "é")]
    [InlineData(@"^\s$", "\uFEFF", "\u0085")]
    [InlineData("^a$", "a", "a\n")]
    [InlineData("^.$", "😀", "\u2028")]
    [InlineData(@"^\p{Letter}\P{gc=Lu}$", "Éé", "éÉ")]
    [InlineData(@"^[\u{1F600}-\ud83d\ude02]$", "😁", "😃")]
    [InlineData(@"^[\w-.]{,2}$", "-{,2}", "--")]
    [InlineData(@"(?<=(?<x>a|b)c)\k<x>", "bcb", "bca")]
    [InlineData(@"^(?:(a)|b)+\1$", "ab", "a")]
    [InlineData("^(?i:[^a])b$", "Cb", "Ab")]
    [InlineData("(?i)^a$", "A", "b")]
    public void A_pattern_follows_ECMA_262(string pattern, string matching, string other) =>
        Assert.Equal((true, false), (IsMatch(pattern, matching), IsMatch(pattern, other)));

    [Theory]
    [InlineData("(a", "')' is missing")]
    [InlineData("a**", "nothing to repeat")]
    [InlineData(@"\2(a)", "names no group")]
    [InlineData(@"\p{Script=Han}", "only general categories")]
    [InlineData("^(a+)+b", "more than 4000000 steps")]
    public void A_pattern_that_cannot_be_evaluated_is_an_error(string pattern, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<SchemaException>(() => IsMatch(pattern, new string('a', 64))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("^(?:[A-Za-z0-9+/]{4})*[a-z]*$", true)]
    [InlineData(@"^(.|\n)*$", true)]
    [InlineData("(.*)password.*", false)]
    public void A_long_string_is_matched(string pattern, bool matches) =>
        Assert.Equal(matches, IsMatch(pattern, new string('a', 500_000)));

    [Fact]
    public void The_budget_bounds_the_compiled_patterns()
    {
        var patterns = Enumerable.Range(0, 10).Select(static i => $"'{new string('a', 10_000)}{i}':true");
        var schema = Parse("JSON", $"{{'patternProperties':{{{string.Join(',', patterns)}}}}}");

        Assert.Contains(
            "too complex",
            Assert.Throws<SchemaException>(() => Encode(schema, "{'a':1}")).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_target_of_a_dynamic_reference_counts_in_a_schema_that_needs_leniency()
    {
        const string Text =
            "{"
            + Modern
            + ",'items':{'$dynamicRef':'#/$defs/t'},'not':{'$ref':'#n'},'$defs':{'t':{'type':'@'},'n':{'id':'#n','type':'null'}}}";

        Assert.NotEmpty(
            Parse("JSON", Text.Replace("@", "integer", StringComparison.Ordinal))
                .FindIncompatibilities(Parse("JSON", Text.Replace("@", "string", StringComparison.Ordinal)))
        );
    }

    [Fact]
    public void A_pattern_agrees_with_Regex_where_the_dialects_agree()
    {
        var patterns = Gen.Recursive<string>(
            static (depth, inner) =>
                depth >= 4
                    ? AnyOf("a", "b", ".", "[^a]", "a*", "b+?", ".{1,2}", "^", "$", @"\b")
                    : Gen.Select(
                        AnyOf(
                            "{0}{1}",
                            "{0}{1}",
                            "{0}|{1}",
                            "(a{0})*{1}",
                            "({0}b){{2,}}?",
                            "(?={0}){1}",
                            "(?<!{0}){1}",
                            "(?:{0})?",
                            "{0}"
                        ),
                        inner,
                        inner,
                        static (format, left, right) => string.Format(null, format, left, right)
                    )
        );
        Gen.Select(patterns, Gen.String[Gen.Char["ab "], 0, 6])
            .ForAll(
                static (pattern, input) => Assert.Equal(Regex.IsMatch(input, pattern), IsMatch(pattern, input)),
                runs: 500
            );
    }

    [Theory]
    [InlineData(
        "{'$id':'urn:a','definitions':{'n':{'type':'null'}},'items':{'$id':'urn:b','$ref':'#/definitions/n'}}",
        "[null]",
        "[1]"
    )]
    [InlineData(
        "{" + Modern + ",'anyOf':[{'properties':{'a':{'const':1}}},true],'unevaluatedProperties':false}",
        "{'a':1}",
        "{'a':2}"
    )]
    [InlineData("{" + Modern + ",'contains':{'const':1},'unevaluatedItems':{'const':2}}", "[2,1]", "[3,1]")]
    [InlineData("{'$ref':'http://json-schema.org/draft-07/schema#'}", "{'type':'null'}", "{'type':1}")]
    [InlineData(
        "{"
            + Modern
            + ",'$ref':'urn:ints','$defs':{'ints':{'$id':'urn:ints','$ref':'urn:list','$defs':{'t':{'$dynamicAnchor':'t','type':'integer'}}},"
            + "'list':{'$id':'urn:list','items':{'$dynamicRef':'#t'},'$defs':{'t':{'$dynamicAnchor':'t'}}}}}",
        "[1]",
        "['a']"
    )]
    public void A_keyword_follows_its_draft(string text, string valid, string invalid)
    {
        Encode(Parse("JSON", text), valid);

        Assert.DoesNotContain(
            "cannot evaluate",
            Assert.Throws<SchemaException>(() => Encode(Parse("JSON", text), invalid)).Message,
            StringComparison.Ordinal
        );
        Assert.Empty(Parse("JSON", "{'title':'new'," + text[1..]).FindIncompatibilities(Parse("JSON", text)));
    }

    private static Gen<string> AnyOf(params string[] texts) =>
        Gen.Int[0, texts.Length - 1].Select(index => texts[index]);

    private static bool IsMatch(string pattern, string input)
    {
        try
        {
            SchemaParser
                .Parse("JSON", JsonSerializer.Serialize(new { pattern }))
                .Encode(JsonSerializer.SerializeToUtf8Bytes(input), new ArrayBufferWriter<byte>());
            return true;
        }
        catch (SchemaException e) when (e.Message.Contains("does not match the pattern", StringComparison.Ordinal))
        {
            return false;
        }
    }
}
