-- With it H2 reads all events of a tag at each poll, however few are new; without, only the new ones:
-- findings/h2-reads-a-whole-tag.sh.
DROP INDEX event_tag_tag_idx;
