using System.Text.RegularExpressions;
using RaftLog.Coordination.Patterns;

namespace RaftLog.Coordination.Tests.ConsumerGroups.Consumer;

/// <summary>The RE2 syntax that is relevant to topic names.</summary>
public sealed class TopicPatternTests
{
    [Theory]
    [InlineData("orders", "orders", true)]
    [InlineData("orders", "my-orders", false)]
    [InlineData("orders", "orders-2", false)]
    [InlineData("^orders", "orders-2", false)]
    [InlineData("^orders.*$", "orders-2", true)]
    [InlineData("a|b", "b", true)]
    [InlineData("a|b", "ab", false)]
    [InlineData("(?i)ORDERS", "orders", true)]
    [InlineData("(?i:ORD)ERS", "ordERS", true)]
    [InlineData("(?P<kind>[a-z]+)-(?<n>\\d{2,3})", "orders-42", true)]
    [InlineData(@"\Qa.b\E+", "a.b", true)]
    [InlineData(@"\Qa.b\E", "axb", false)]
    [InlineData(@"\Qa.b", "a.b", true)]
    [InlineData("[[:alpha:]]+", "orders", true)]
    [InlineData("[[:alpha:]]+", "orders2", false)]
    [InlineData("[^[:digit:]_]+", "orders", true)]
    [InlineData("[a-z-[x]+", "a[x-", true)]
    [InlineData("[]a]+", "a]", true)]
    [InlineData("[^]]+", "abc", true)]
    [InlineData("a{2,}", "aaa", true)]
    [InlineData("a{x}", "a{x}", true)]
    [InlineData(@"\p{Lu}+", "ORDERS", true)]
    [InlineData(@"\pL+\PL", "orders2", true)]
    [InlineData(@"\P{^L}+", "orders", true)]
    [InlineData(@"[\x{61}-\x63\d]+", "abc1", true)]
    [InlineData(@"[\]\\-]+", "]-", true)]
    [InlineData("", "orders", false)]
    [InlineData("([a-z]{1,10}-){1,9}x", "a-b-x", true)]
    public void An_expression_matches_whole_names(string text, string topic, bool expected)
    {
        var result = PatternResult.Of(text, [topic], long.MaxValue);

        Assert.Null(result.Problem);
        Assert.Equal(expected, result.Names.Length == 1);
    }

    [Theory]
    [InlineData("(")]
    [InlineData(")")]
    [InlineData("a)(b")]
    [InlineData("[a")]
    [InlineData("[[:nothing:]]")]
    [InlineData("*")]
    [InlineData("a\\")]
    [InlineData("(?=a)a")]
    [InlineData("(?!a)b")]
    [InlineData("(?<=a)b")]
    [InlineData("(?<!a)b")]
    [InlineData("(?>a)b")]
    [InlineData("(?#text)b")]
    [InlineData("(?x)a b")]
    [InlineData("(a)\\1")]
    [InlineData("(?P<n>a)\\k<n>")]
    [InlineData("(?'n'a)")]
    [InlineData(@"\x{110000}")]
    [InlineData(@"\p{Nothing}")]
    [InlineData(@"\p")]
    [InlineData(@"[\1]")]
    [InlineData("a**")]
    [InlineData("a{3,2}")]
    [InlineData("[b-a]")]
    [InlineData("(abcdefghijklmnopqrstuvwxyz){1000}")]
    [InlineData("a{1001}")]
    [InlineData("(a{100}){100}")]
    [InlineData("((a{10}b){10}c){11}")]
    public void Syntax_that_RE2_lacks_is_rejected(string text) => Assert.NotNull(ProblemOf(text));

    [Fact]
    public void A_pathological_regex_causes_no_catastrophic_backtracking() =>
        Assert.Null(PatternResult.Of("(a+)+b", [new string('a', 249)], stepsMax: 2500).Problem);

    [Fact]
    public void Length_and_nesting_are_limited()
    {
        Assert.Null(ProblemOf(new string('a', PatternCompiler.LengthMax)));
        Assert.NotNull(ProblemOf(new string('a', PatternCompiler.LengthMax + 1)));
        Assert.NotNull(ProblemOf(new string('(', 2000) + new string(')', 2000)));
    }

    [Fact]
    public void An_expensive_expression_stops_at_its_budget_and_allocates_little()
    {
        var names = Enumerable.Repeat("orders-01234567-0123-4567-0123-456701234567", int.MaxValue);
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.True(PatternResult.Of("(.*[0-7](.?){20}){40}", names, stepsMax: 1_000_000).IsOverBudget);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
    }

    [Fact]
    public void Random_expressions_match_what_the_engine_of_dotnet_matches()
    {
        var random = new Random(1);
        for (var i = 0; i < 1000; i++)
        {
            var text = Expression(depth: 2);
            var reference = new Regex($@"\A(?:{text})\z", RegexOptions.CultureInvariant);
            List<string> names = [.. Enumerable.Range(0, 30).Select(_ => random.GetString("aabB1-", random.Next(5)))];

            var result = PatternResult.Of(text, names, long.MaxValue);

            Assert.True(
                result.Problem is null && names.Where(name => reference.IsMatch(name)).SequenceEqual(result.Names),
                text
            );
        }

        string Expression(int depth) => Term(depth) + Pick("", "", "", "|", "|", "^", "$", @"\b", "(?i)") + Term(depth);

        string Term(int depth) =>
            (
                depth > 0 && random.Next(3) == 0
                    ? $"({Expression(depth - 1)})"
                    : Pick("a", "b", ".", "[^b]", "[a-b-]", @"\d", @"\W", @"[\D]")
            ) + Pick("", "", "*", "+", "?", "{2}", "{0}", "{0,2}", "{1,3}", "{2,}");

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];
    }

    [Fact]
    public void Random_text_is_matched_or_rejected_without_an_exception()
    {
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
            ProblemOf(random.GetString(@"()[]{}\\?*|^:,-<>01aipxPQE", random.Next(10)));
    }

    private static string? ProblemOf(string text) => PatternResult.Of(text, ["a", ""], long.MaxValue).Problem;
}
