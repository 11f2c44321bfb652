namespace RaftLog.Chaos.Tests;

public class VerdictTests
{
    [Fact]
    public void An_exception_that_aborts_a_suite_counts_as_a_failure_with_location_and_cause()
    {
        using var output = new StringWriter();
        var verdict = new Verdict(output);
        verdict.Check("the disk is full", true, "64 MiB");
        verdict.Abort(
            new InvalidOperationException(
                $"The broker did not get ready.\n{string.Join('\n', Enumerable.Range(1, 40).Select(i => $"line {i}"))}\n"
            )
        );

        Assert.Equal(1, verdict.Close());
        string[] expected =
        [
            "FAIL the suite goes on after \"the disk is full\": InvalidOperationException: The broker did not get ready.",
            "  line 37",
            "  line 38",
            "  line 39",
            "  line 40",
            "1 passed, 1 failed, 0 skipped",
        ];
        Assert.Equal(
            expected,
            output.ToString().Split(output.NewLine, StringSplitOptions.RemoveEmptyEntries).TakeLast(expected.Length)
        );
    }

    [Fact]
    public void A_suite_aborted_before_its_first_check_is_reported()
    {
        using var output = new StringWriter();
        var verdict = new Verdict(output);
        verdict.Abort(new TimeoutException("Nobody leads."));

        Assert.Contains(
            "FAIL the suite goes on after its start: TimeoutException: Nobody leads.",
            output.ToString(),
            StringComparison.Ordinal
        );
    }
}
