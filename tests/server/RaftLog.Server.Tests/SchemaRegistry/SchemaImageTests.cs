using System.Text;
using RaftLog.Coordination.Schemas;

namespace RaftLog.Server.Tests.SchemaRegistry;

public class SchemaImageTests
{
    private readonly List<SchemaRecord> _log = [];

    private SchemaImage Image => _log.Aggregate(SchemaImage.Empty, static (image, record) => image.Replay(record));

    [Fact]
    public void A_check_is_outdated_only_by_a_change_to_its_subject()
    {
        var (rival, unrelated) = (Checked("a", 1), Checked("b", 2));
        Apply(SchemaDecisions.Register(Image, Checked("a", 3)));

        Assert.Null(SchemaDecisions.Register(Image, rival).Result);
        Assert.NotNull(SchemaDecisions.Register(Image, unrelated).Result);
    }

    [Fact]
    public void The_highest_id_survives_deletion_and_compaction()
    {
        Apply(SchemaDecisions.Register(Image, Checked("a", 1)));
        Apply(SchemaDecisions.DeleteSubject(Image, "a", isPermanent: false));
        Apply(SchemaDecisions.DeleteSubject(Image, "a", isPermanent: true));

        var (key, value) = Assert.Single(
            _log.Select(SchemaRecordCodec.Write).Reverse().DistinctBy(static each => Convert.ToHexString(each.Key)),
            static each => each.Value is not null
        );

        Assert.Equal(new HighestIdRecord(1), SchemaRecordCodec.Read(key, value));
        Assert.Equal(0, Image.Bytes);
    }

    [Fact]
    public void Each_restore_skips_the_ids_that_its_backup_may_lack()
    {
        string?[] backups = [null, "first", "first", "second"];

        foreach (var (content, backup) in backups.Index())
            Apply(SchemaDecisions.Register(Image, Checked($"s{content}", content) with { History = backup }));

        Assert.Equal([1, 100_002, 100_003, 200_004], Image.Schemas.Keys.Order());
    }

    [Theory]
    [InlineData(7)]
    [InlineData(1_000_000_000)]
    public void Two_restores_of_one_backup_assign_different_ids(int highestId)
    {
        var backup = SchemaImage.Empty.Replay(new HighestIdRecord(highestId));
        var firstAt = new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

        var (first, second) = (IdAt(firstAt), IdAt(firstAt.AddMinutes(10)));

        Assert.True(first > highestId + 100_000 && second == first + 600, $"{first}, {second}");

        int IdAt(DateTimeOffset time)
        {
            var registration = Checked("s", 1) with
            {
                CheckedAgainst = backup,
                History = "b",
                NowMs = time.ToUnixTimeMilliseconds(),
            };
            return SchemaDecisions.Register(backup, registration).Result!.Value.Image.HighestId;
        }
    }

    [Theory]
    [InlineData("highest-id", "{'id':7,'restoredFrom':'b'}")]
    [InlineData("highest-id", "{'id':7}")]
    [InlineData("version/3/a/b", "{'id':7,'deleted':true}")]
    [InlineData(
        "settings/",
        "{'compatibility':'FULL','normalize':true,'compatibilityGroup':'g','alias':'a','mode':'IMPORT'}"
    )]
    [InlineData(
        "schema/7",
        "{'schemaType':'JSON','text':'{}','references':[{'name':'n','subject':'s','version':1}],'uuid':'@','fingerprint':'@','normalizedFingerprint':'@','metadata':'{}'}"
    )]
    public void The_stored_format_is_stable(string key, string template)
    {
        var value = Quoted(template).Replace("@", Guid.AllBitsSet.ToString(), StringComparison.Ordinal);
        var record = SchemaRecordCodec.Read(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

        Assert.NotNull(record);
        var written = SchemaRecordCodec.Write(record);
        Assert.Equal(
            (key, value),
            (Encoding.UTF8.GetString(written.Key), Encoding.UTF8.GetString(written.Value ?? []))
        );
    }

    private Registration Checked(string subject, int content)
    {
        var hash = new Guid(content, 0, 0, new byte[8]);
        return new(subject, new("JSON", "{}", [], hash, hash, hash), Image);
    }

    private void Apply<T>(SchemaDecision<T> decision) => _log.AddRange(decision.Records);
}
