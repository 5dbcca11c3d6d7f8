package io.ostraka.search;

import org.apache.lucene.search.uhighlight.Passage;
import org.apache.lucene.search.uhighlight.PassageFormatter;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Formats passages as the elements of {@code searchHighlights}, without their path. */
@NullMarked
final class PassageDocuments extends PassageFormatter {
    @Override
    public BsonArray format(Passage[] passages, String content) {
        BsonArray documents = new BsonArray();
        for (Passage passage : passages) {
            documents.add(new BsonDocument("score", new BsonDouble(passage.getScore()))
                    .append("texts", texts(passage, content)));
        }
        return documents;
    }

    /** Matches come in the order of their starts. Those that overlap become one hit. */
    private static BsonArray texts(Passage passage, String content) {
        BsonArray texts = new BsonArray();
        int position = passage.getStartOffset();
        for (int i = 0; i < passage.getNumMatches(); ) {
            int start = Math.clamp(passage.getMatchStarts()[i], position, passage.getEndOffset());
            int end = passage.getMatchEnds()[i++];
            while (i < passage.getNumMatches() && passage.getMatchStarts()[i] < end) {
                end = Math.max(end, passage.getMatchEnds()[i++]);
            }
            end = Math.clamp(end, start, passage.getEndOffset());
            add(texts, content.substring(position, start), "text");
            add(texts, content.substring(start, end), "hit");
            position = end;
        }
        add(texts, content.substring(position, passage.getEndOffset()), "text");
        return texts;
    }

    private static void add(BsonArray texts, String value, String type) {
        if (!value.isEmpty()) {
            texts.add(new BsonDocument("value", new BsonString(value)).append("type", new BsonString(type)));
        }
    }
}
